"""The way from the source of an instructor's own lab to a graded assignment.

`base/own_labs.py` describes a lab's three forms. `source.py` creates a source from `example/` and
validates one, `drafts.py` derives the added lab and puts it into a course, and `trial.py` grades its
solution and stub. Nothing in the course changes until every check has passed.
"""
