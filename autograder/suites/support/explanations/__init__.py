"""The requests and replies of a failed run, as evidence for the store labs' explanations."""
