"""The facts about each submission: its owner, its files and the time at which they arrived.

A submission's time is that of the first upload since which the work has been unchanged.
`since_last_change` applies that rule to imports, nbgrader's exchange, separate batches and Gradescope.
An arrival is a time, absent (`None`) or an `UnknownTime`, which is an interval. A receipt describes the
uploads, and the import log has the findings about every student, including those without files.
"""
