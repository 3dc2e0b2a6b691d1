"""Running of a suite on submissions, and storage of the verdicts. Start with `grade_one.py`.

The subprocess receives a `GradingRequest` as JSON. `autograder grade` builds the same request, so
settings become pytest arguments in only one place, and `course` does not depend on `cli`. The
subprocess appends each verdict to a journal, so finished tests still count if it is killed. Once a
failure has recorded state, the time limit is extended by the replays' budget.

Milestones, the instructor's tests and the weights of optional tests change which tests run, so they are
fields of a `Lab` and part of the cache key. Other weights apply afterward.
"""
