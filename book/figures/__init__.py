"""Figures for the chapters: diagrams of real runs, charts and interactive exercises.

Every figure is produced by a code cell, as HTML that needs neither a kernel nor a network. The library
computes the results of its interactions during the build, which fails if a figure disagrees with the
checker.
"""

from book.figures.bars import bars
from book.figures.clocks import clocks
from book.figures.curve import curve
from book.figures.guarantees import guarantees
from book.figures.linearize import linearize, op
from book.figures.live import play, progress
from book.figures.page import Figure
from book.figures.runs import Run, run, simulate
from book.figures.slider import slider
from book.figures.stack import stack
from book.figures.suites import suite_table

__all__ = [
    "Figure",
    "Run",
    "bars",
    "clocks",
    "curve",
    "guarantees",
    "linearize",
    "op",
    "play",
    "progress",
    "run",
    "simulate",
    "slider",
    "stack",
    "suite_table",
]
