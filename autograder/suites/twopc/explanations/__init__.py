"""The explanations of a failed run: its cause, and the evidence to quote."""
