"""The fork server's imports for `tests/warm.py`."""

from importlib import import_module

for module in ("cli.grade", "cli.store.client", "grading.cluster_runs", "report.diagram_files"):
    import_module(f"autograder.{module}")
# With an .egg-info directory in the clone, pytest would warn that these are already imported.
for package in ("autograder", "labs"):
    import_module(package).__doc__ = "PYTEST_DONT_REWRITE"
