"""The test suites: one package for each lab, and one test for each required behavior.

A test is a coroutine function that takes the `cluster`. Its docstring is the guarantee that a student
reads when it fails, and `@points` sets its value. It runs with several seeds (`seeds.py`) and passes
only if every run does. A scripted test can also run from several initial states and with several
message types (`cluster/runner/variants.py`). Start reading at `kv/test_versions.py`.

Every suite has the same places beside its `test_*.py` files. A place is a file in a small suite and a
package in a large one, and a suite omits those that it does not need.

| Place | Contents |
|---|---|
| `harness` | starts and drives the nodes under test, with their fake and scripted partners |
| `scenarios` | the sequences of calls and faults that tests share; `explore.py` has the model checker's |
| `checks` | decide whether a run passes, and word the violation that they find |
| `explanations` | find the cause of a run that has failed, the program to blame and the evidence |
| `pictures` | the lab's detail in diagrams (`diagram`), its game (`play`) and the game's `recordings` |

No wording affects a grade. An explanation may also cite another requirement than the check did, and that
choice can: the requirement's kind decides the safety cap, and its rule whether an audit is excused.

`requirements.py` has the handout's rules and the sentences that failures cite, `public.py` the names in
`autograder.testing`, `checkoff.toml` the oral questions, and `apps/` the programs that run inside nodes.
Code that several suites share is in `support`.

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
