"""Maelstrom's workloads, nemesis and services, implemented on the autograder's cluster.

A workload generates client operations and checks their history, while the nemesis injects faults.
Start with `driver.py`, which runs a workload for the gossip lab's tests, and `workloads/echo.py`,
the smallest workload. `standalone.py` runs one for `autograder gossip test`. The wire format is
specified in docs/protocol.md.

The lab and the command check the same guarantees. Clients and services run in the trusted process.
A standalone run is unknown, not valid, if a fault overlapped no operation, or if an overloaded machine
missed a deadline. The load bounds the number of messages, so a message storm ends with an explanation.
"""
