"""Raft's additions to message diagrams: labels in the paper's terms, leaders, and each server's log.

Start with `timeline`. `periods` records the observer's terms and logs over time, for the other modules.
"""
