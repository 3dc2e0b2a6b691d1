"""The derivation of grades from submissions, verdicts and settings. Start with `term.py`.

`Term` checks that a verdict is current, `Doubts` that the files are the student's submission, and `Policy`
that no unknown time changes the points. Each returns a `Hold` otherwise. `Evidence` reads the facts that
imports stored, and `review.py` lists the times and sources of a final grade.

A verdict is compared with the current files and settings. A new secret or an upgrade does not hold it
back, since it is still the result of the tests that were set. If only `class.json` was kept, its rows
replace the verdicts until a weight changes. Used grace hours are not stored, but follow from the
earlier arrivals.

`policy.json` holds the grades last reported, so that a command can list the changes. `marks` and
`feedback` stop on a change, because the reports would contradict the gradebook.
"""
