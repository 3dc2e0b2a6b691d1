"""Replica groups on the fake Raft, with manual or automatic elections."""
