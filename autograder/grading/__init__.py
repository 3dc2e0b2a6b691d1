"""Grading of one solution directory: run its suites with pytest and collect the verdicts.

Start with `grade.py`. The `notebook` package runs the same tests from a Jupyter notebook.

The plugin replaces a solution directory on the command line with its labs' suites before pytest reads
it, so a submission's configuration files are never loaded. A student's own tests run without a sandbox,
so they are added automatically only for the `labs/` in or around the current directory.

The verdicts of optional tests without points are stored apart, so the code that derives grades never
sees them. `--break-at` replays a run on the inline host, where pdb can use the terminal. Windows has
only that host for suites, so `autograder grade` gives a practice grade there: it prints a warning and
rejects a course secret.
"""
