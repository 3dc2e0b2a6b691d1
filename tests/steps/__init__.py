"""Tests that follow the steps of each lab with half-written programs."""
