"""Tests that play an instructor for a whole term, and compare every grade with a model."""
