"""The nbgrader integration, which grades with the labs' test suites instead of executing notebooks.

Start with `config.py`, which `nbgrader_config.py` calls, and then `patches.py` and `autograde.py`.
The course's settings are never replaced: a converter passes the course's own assignments to nbgrader,
and adapts the configured preprocessors only while it converts a lab. `guard.py` stops nbgrader if the
configuration cannot be loaded. Of our commands, only `autograder add-lab` loads nbgrader.

The names of the converter and preprocessor classes are also section names in nbgrader's
configuration, as in `--HandOut.changed_stubs=True`. Renaming a class that has settings would silently
disable an instructor's settings.

A preprocessor writes scores, feedback and diagrams into the cells, whose points come only from the
instructor's notebook. No setting keeps nbgrader from parsing a student's notebook, so `autograde.py`
replaces its `Autograde` class. nbgrader has one field for a deduction, so a deadline in `course.toml`
cannot apply beside nbgrader's own late policy. The safety cap can; `penalties.py` adds the two.
"""
