"""Records the runs that the Raft group figure plays: two customers who want the same seat.

The runs are recorded on the reference Raft, one round of messages at a time, so that the reader can
inject a fault at any moment without Python. The recorder chooses when timers expire. To keep the graph
small, a run has at most three crashes, or one partition and one crash, and no restarts. A test compares
the figure with fresh runs.
"""
