"""The evidence and the blame that several labs give for a failed run."""
