"""The slow imports of a build, except for `book`, of which each small book has its own copy."""

from importlib import import_module

from sphinx.application import builtin_extensions

for name in (
    *builtin_extensions,
    "IPython",
    "autograder.course.distribution.export",
    "autograder.explorer.loading",
    "jupyter_book.cli.main",
    "jupyter_book.sphinx",
    "jupyter_cache.executors.utils",
    "jupytext",
    "latex2mathml.converter",
    "myst_nb.sphinx_ext",
    "sphinx.ext.autodoc",
    "sphinx.ext.intersphinx",
    "sphinx.ext.napoleon",
    "sphinx_book_theme",
    "sphinx_design.extension",
):
    import_module(name)
