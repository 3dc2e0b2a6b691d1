"""The test suites: one package for each lab, and one test for each required behavior.

A test is a coroutine function that takes the `cluster`. Its docstring is the guarantee that a student
reads when it fails, and `@points` sets its value. It runs with several seeds (`seeds.py`) and passes
only if every run does. A scripted test can also run from several initial states and with several
message types (`cluster/runner/variants.py`). Start reading at `kv/test_versions.py`.

A lab's invariant checkers also watch its scripted tests, so a failure names the first broken rule and
not a later symptom. A safe deviation, such as a Raft reply with the old term, would cost almost every
point if it failed each run, so it only explains a later failure of the run. Each mutant must be caught
on one seed with the usual network profile; it may pass with the other two.

In a test that `on_own_layers` repeats, the harness waits for leaders instead of for fixed times,
its `Ask` accepts late replies, and message loss ends after 40 seconds, because the slowest correct
layers would otherwise fall behind their clients' retries. The configuration store of `shards` stays a
fake. Tests that script elections or snapshots cannot be repeated, and neither can `test_pace`,
which a correct Raft may be too slow for.
"""

FINAL_CHECKS = True  # see `verify_at_end`
