"""The sequences of calls and faults that the tests run."""
