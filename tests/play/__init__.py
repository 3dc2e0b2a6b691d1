"""Tests of the games behind Play."""
