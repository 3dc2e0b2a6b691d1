"""Minimization of failing runs, so that a student sees a short run with the same failure.

`Shrinker` in `shrinker.py` is the entry point. It removes random faults and loop rounds for as long
as the test still fails in the same way.

The smallest run that fails at the same place with the same message is reported, and its command
includes `--plan`. By default, pytest and `autograder grade` search once, and class grading never.
`--minimize` sets the number of searches, and `grading/explaining.py` chooses their failures.
"""
