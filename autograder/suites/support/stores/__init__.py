"""The versioned store: a fake, sequential models, and the checks that the store labs share."""
