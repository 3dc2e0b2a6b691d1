"""The files that students receive, and their updates.

Students get a generated `grading.json` instead of a filtered `course.toml`, so that a new setting
cannot leak by default. For the same reason, they get only the files that the catalog declares
(`course/lab_files.py`) or that their instructor names (`added_files.py`).
"""
