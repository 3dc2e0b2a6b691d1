"""Completions, signatures and syntax errors for the editor."""
