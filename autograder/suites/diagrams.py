"""The registration of the labs that add their own detail to message diagrams.

Such a lab defines `LAB_timeline(scene)` in its suite's `diagram.py` or `diagram/timeline.py`. The
report code imports this module by name before it draws a run, so a run gets the same diagram in a
test, a notebook and a chapter. The first lab in the catalog that recognizes a run draws it.
"""

import importlib

from autograder.base.catalog import diagram_modules
from autograder.report.events.timeline import register_timeline

for _lab, _module in diagram_modules().items():
    register_timeline(getattr(importlib.import_module(_module), f"{_lab}_timeline"))
