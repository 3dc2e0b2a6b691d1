"""The fork server's imports for an instructor's `autograder` commands."""

from importlib import import_module

for command in ("grade_class", "gradescope", "handout", "marks"):
    import_module(f"autograder.cli.{command}")
import_module("openpyxl")
import_module("tests.course.fixed_secret")
