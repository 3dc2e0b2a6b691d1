"""Records the runs that the Raft group figure plays: two customers who want the same seat."""
