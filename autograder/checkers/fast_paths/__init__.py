"""Fast paths: near-linear-time linearizability checks, each specialized for one data type.

A fast path raises `DoesNotApply` if a history does not meet its assumptions, and `check` then uses
the general search. `../conflict.py` defines the interface. Throughout this package, an operation is
represented by its index in the `Timeline`, and time is measured in slots: slot i lasts from the
invocation of operation i to the next invocation.

`make test-all` compares the fast paths with the search on fixed random histories, and `make soak` on
fresh ones.
"""
