"""Raft's additions to message diagrams: labels in the paper's terms, leaders, and each server's log.

Start with `timeline`. `inference` reconstructs the terms and logs that the other modules draw.
"""
