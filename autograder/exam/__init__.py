"""Exam problems with worked answers, for the book's practice page and for `autograder exam`.

A fixed problem is a section of `problems/TOPIC.md`. A generated problem is a function in `generators/`
that draws a variant from a seed and computes its answer. `paper.py` assembles both kinds into a
printable exam and its key. The practice page includes the Markdown files, so fixed problems are
searchable and add nothing to the browser's download.
"""
