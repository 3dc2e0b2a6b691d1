"""Notebook support: parsing of lab notebooks, and the implementation of `autograder.notebook`.

`cells.py` extracts files from a notebook, both for grading and in a student's kernel. A lab file has
two copies, itself and its cell: `file_cells.py` decides when a cell may write, and `file_sync.py` decides
which copy counts. `lab_directory.py` decides where the files are.
For `check`, start with `live_checks.py`, which starts `runner.py` in a subprocess and
displays its events. For `play`, start with `live_play.py`.
"""
