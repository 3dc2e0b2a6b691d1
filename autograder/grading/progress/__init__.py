"""A student's progress through the steps of a lab."""
