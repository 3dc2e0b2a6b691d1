"""The files that students receive, and their updates.

Students get a generated `grading.json` instead of a filtered `course.toml`, so that a new setting
cannot leak by default.
"""
