"""Hosts: the ways to run a node. A test does not know which host it runs on.

`base.py` defines the interface. `process.py`, the default and the only sandboxed host, forks one
process per node. The others run nodes in the test's own thread (`inline`), in threads that use TCP
(`thread`), or as arbitrary executables (`command`).

A sleep or a disk operation takes virtual time, during which other nodes run and the node may crash. An
inline node cannot block, because a browser has no threads, so it *runs ahead*:

1. The node finishes its step at once, with one `Report` for each wait.
2. The cluster's disk, the only copy, performs each operation at once and keeps an undo record.
3. The scheduler applies the reports from the node's `Backlog`, each at its time.
4. A crash discards the remaining reports, and undoes their disk operations.

Other nodes can see a shared file, so its changes are held back instead of undone; see `speculation.py`.

A process runs ahead of its disk too, and does not even ask for an answer that is certain, such as the
success of an append with enough room. The cluster checks each prediction, so a node gains nothing by
lying. A process really blocks in `time.sleep`, and before it changes a shared file, because real files
cannot be rolled back. Running ahead has two costs: a node that is paused during a disk operation does
not see the pause on its clock until its next step, and a process that dies in a step loses its
unreported output.

A zygote is executed afresh, never forked from the caller, with a fixed hash seed, address layout and
environment. Nodes share a submission's compiled code but not its executed modules, because a program
may draw random numbers at import time. A step that exceeds labs/LIMITS.md kills its node and fails the
test, whereas reaching the longer real-time backstop is the machine's trouble (see `machine.py`).
"""
