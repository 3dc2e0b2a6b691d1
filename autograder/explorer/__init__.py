"""A bounded model checker, which runs a small scenario under every schedule with a few faults.

`schedule.py` names the faults, `injector.py` applies them to a cluster, `simulator.py` runs a
scenario under one schedule, and `search.py` chooses the schedules. Nodes run in the caller's process,
so the results are feedback and never points.

- A delayed or duplicated message arrives together with a later message to the same node, so no delay
  has to be tuned to a program's timeouts. Replies that the node library would ignore are not offered.
- Disk operations take no time, so a crash happens between steps. It loses all unsynced data.
- The exhaustive search skips "after this arrival" if it can try "before the node's next one". "All
  schedules" and "fewest faults" refer to the remaining choices.
- Each schedule is replayed from the start, which is faster than forking and works in a browser.
  Remaining time goes to random choices at the same points, with new seeds.
- Runs reuse modules, so a counterexample is repeated with new ones before it is reported.
- The command restarts Python with a fixed hash seed, except on Windows, because the order of a set can
  change which messages are sent.
- A scenario lists only the faults that its lab's rules cover. For example, a duplicated put breaks
  every `kv` store.
"""
