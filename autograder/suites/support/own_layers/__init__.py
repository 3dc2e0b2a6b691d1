"""Runs of a lab on the student's own earlier labs, and the monitors of those layers."""
