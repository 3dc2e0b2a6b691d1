"""The checker for transaction isolation, which infers dependencies from the clients' observations.

The method is Elle's (Kingsbury and Alvaro, "Elle: Inferring Isolation Anomalies from Experimental
Observations", VLDB 2020). Every write has a unique value, so a read identifies the write that it saw,
and often the order of the surrounding writes. This yields a dependency graph, whose cycles are the
anomalies G0, G1c and G2 of Adya ("Weak Consistency", 1999).

Start reading at `judge.py`. `levels.py` lists the anomalies that each isolation level forbids.

Every reported anomaly is real, but on registers some may be missed. `autograder check` therefore also
runs `execution_search.py` before it calls a history serializable.
"""
