"""The autograder for Gradescope: `bundle.py` builds the zip, and `results.py` runs in it.

Gradescope sees one submission at a time, so the zip carries the term's other facts and calls
`Policy.apply` directly.
"""
