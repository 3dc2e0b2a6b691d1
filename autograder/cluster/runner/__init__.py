"""Running a test over its seeds and variants, and turning each run into a verdict.

Start with `Runner` in `runs.py`, which takes `settings` and returns an `outcome` for each run. `ending`
turns the result or exception of a test into a verdict. Test authors use `decorators`, `variants` and
`violation`. `machine_trouble` has the rule for a run that the machine has disturbed.

After a failure, `task_report` asks the nodes for their tasks without running any, and shows the waiting
ones if the failure is a timeout. Tasks affect neither the trace nor the comparison of failures during
minimization. `recording` replays the run to record the nodes' state, and gives a notice instead if the
trace differs. That one record serves failure reports, `--state-at`, `--break-at`, the viewer, logs
and the book's figures.

A failure's record has its text in `parts`, and the sanitized `tracebacks` of the nodes. Code that needs
a part calls `failure_parts`, which reads a verdict without them through `verdict_evidence`.
"""
