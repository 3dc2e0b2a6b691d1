"""A student's progress through the steps of a lab, for `autograder next` and for runs of a whole lab.

Failing tests show which step is the first unfinished one, but not whether the student has written it.
A leader that never commits may have a bug, or may not have reached that step, and a report that calls
missing code broken is as useless as one that hides a failure behind a task. So the stage of a step is
taken only from facts: the stubs that remain, the names that the code uses, and the place where
`autograder next` last stopped. If they don't decide, the stage is unknown. A report then shows both the
task and the failure, but names no rule as broken. It does the same between the two stages of a step,
such as the server that accepts every put, with which the approach of `kv` begins.

checklist.py        the steps that a student's course asks for
unwritten.py        finds the remaining stubs and the unused names
memory.py           the disposable record of the results, and of the code that passed
used_files.py       finds the files whose edits make a result old
changes.py          compares two versions of that code
page_cache.py       the disposable pages of the latest failures
stages.py           finds the first unfinished step, and its stage
pytest_run.py       applies that to a run of pytest
walk.py             decides which tests `autograder next` runs, and in which order
tester.py           runs them; tester_process.py does so in a process that can be killed
standing.py         the result of a walk, for the screens

Nothing here affects a verdict, points or an exit code.
"""
