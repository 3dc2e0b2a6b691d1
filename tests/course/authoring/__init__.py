"""Tests of the labs that instructors write."""
