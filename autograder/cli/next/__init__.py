"""`autograder next`, which finds the student's place and shows what to do there.

`grading/progress/walk.py` runs the tests, and returns a `Standing`. Plain `next` prints one screen from
it. With `--watch`, a new walk begins at each save, and the same screens are drawn in a live terminal.

command.py    the options, and plain `next`
choice.py     chooses the lab
tasks.py      a step's task, rules and hints, in the student's mode
screens.py    lays out a task, a failure, a lesson or the end of a lab
watch.py      the live terminal: its reactions to keys, saves and results
saves.py      follows the student's files
views.py      its rows: the progress bar, the chosen view, the status and the keys
runs.py       its walks, which run in a thread, with the tests in another process
"""
