"""A simulated cluster: the nodes under test, the network between them, and virtual time.

A test receives a `Cluster` (`cluster.py`, the place to start reading) and uses it to start nodes
and inject faults. The `engine` orders events in time, the `scheduler` runs each node's steps, and
every message passes through the `network`. Every random choice derives from one seed, so a run in
virtual time is reproducible.

The subpackages start nodes (`hosts`), isolate them (`sandbox`), run a test over its seeds
(`runner`) and minimize failing runs (`shrinking`).

The seed orders simultaneous events, and draws each message's latency and each step's duration, so that
concurrent clients interleave. If a step has several inputs, or an input and a due timer, the seed also
delays the last input by up to five turns of the event loop in half of the steps. Random runs alone miss
the known races between tasks, so scripted tests choose this *gap* with `Cluster.one_step`.

A program that uses only the node library's primitives has the same run on every supported Python, as
tests/golden checks. Others may not, because asyncio's `wait_for` orders its tasks
differently in 3.11 and 3.12, and Pyodide's 32-bit hashes order some sets differently.
"""

from autograder.cluster.cluster import Cluster
from autograder.cluster.errors import HarnessFault, NodeFault

__all__ = ["Cluster", "HarnessFault", "NodeFault"]
