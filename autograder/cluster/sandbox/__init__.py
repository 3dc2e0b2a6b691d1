"""The sandbox, which isolates a node from the grader, other nodes, files and the network.

A node gets only two sockets to its cluster, read-only code and, in MapReduce, the shared directory.
The available mechanisms depend on the machine, and each `SandboxLevel` is one combination of them.
The zygote tries the levels from strongest to weakest, and each node then applies the chosen one to
itself (`labs.node.hosts.confinement`).

There is no separate probe: the zygote performs the real setup in a short-lived child. The verdict
records the level, and a later failure of that level is an internal error. Containers and stock Ubuntu
24.04 desktops restrict user namespaces, so they get `landlock`, where a node can see the names and
sizes of other files. Practice runs fall back to `none`, but grading a class, or with a course secret,
does so only on request. tests/attacks/README.md defines the levels.

The zygote enters the namespaces once, because doing so for each node would cost milliseconds. Nodes
start more slowly at `mounts`, where each gets its own file system.
"""

from autograder.cluster.sandbox.levels import BEST, SANDBOX_LEVELS, SandboxLevel, confinements
from autograder.cluster.sandbox.scratch import scratch_directory

__all__ = ["BEST", "SANDBOX_LEVELS", "SandboxLevel", "confinements", "scratch_directory"]
