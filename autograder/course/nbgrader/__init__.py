"""The nbgrader integration, which grades with the labs' test suites instead of executing notebooks.

Start with `configure` in `config.py`, which `nbgrader_config.py` calls, and then `autograde.py`.
Nothing else imports this package, so only nbgrader's own commands pay for loading nbgrader.

The names of the converter and preprocessor classes are also section names in nbgrader's
configuration, as in `--HandOut.changed_stubs=True`. Renaming a class that has settings would silently
disable an instructor's settings.

A preprocessor writes scores, feedback and diagrams into the cells, whose points come only from the
instructor's notebook. No setting keeps nbgrader from parsing a student's notebook, so `autograde.py`
replaces its `Autograde` class. nbgrader has one field for a deduction, so the course's policy refuses
to run beside nbgrader's own late policy.
"""
