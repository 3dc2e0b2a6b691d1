"""Maelstrom's workloads, nemesis and services, implemented on the autograder's cluster.

A workload generates client operations and checks their history, while the nemesis injects faults.
Start with `driver.py`, which runs a workload for the gossip lab's tests, and `workloads/echo.py`,
the smallest workload. `standalone.py` runs one for `autograder gossip test`. The wire format is
specified in docs/protocol.md.
"""
