"""The checks that decide whether a run passes."""
