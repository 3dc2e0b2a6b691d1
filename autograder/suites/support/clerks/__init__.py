"""Handles that run a clerk's operations, a fake clerk, and the contract of every clerk."""
