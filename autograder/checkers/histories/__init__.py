"""Checking of history files that clients of other systems recorded, as `autograder check` does.

A file in JSON, EDN or Jepsen's log format is parsed into entries (`parsing.py`), the entries are
combined into operations (`operations.py`), and the operations are translated into the conventions of
a model (`adapters.py`). Start reading at `judge.py`, which runs these steps and returns the verdict.
"""
