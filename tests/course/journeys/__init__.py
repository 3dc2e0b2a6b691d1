"""Tests that follow an instructor or a student through several packages."""
