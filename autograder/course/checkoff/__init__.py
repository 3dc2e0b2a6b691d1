"""Questions for oral check-offs, generated from a student's own code.

A question names one small change to the submission and asks which guarantee it breaks. Its answer
is a test that the submission passes and the changed program fails.

Start with `search.py`, which chooses among the `mutations` of a submission by running `trials` on
the tests in the lab's `topics`. It runs in a `worker` process, which returns a `sheet`. `batch.py`
starts a worker for each student, and `pages.py` renders the sheets and the answer keys.

The first listed test that a mutant fails must fail with an expected message, because a failure during
setup would make a misleading key. The search's budget counts events and node starts instead of seconds,
so load does not change a sheet.
"""
