"""The course as a book: chapters in MyST, the programs that they run, and figures to play with."""

import sys

from book._compat import ALIASES

sys.meta_path.insert(0, ALIASES)
