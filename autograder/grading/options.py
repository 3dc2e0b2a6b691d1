"""The names and values of the plugin's options, which another project may have taken.

If a run includes a project or a plugin with its own `--seed`, ours becomes `--autograder-seed`. So read
our options through `lab_options`, and print their names with `flag`.
"""

from __future__ import annotations

from argparse import ArgumentError, Namespace
from typing import Any

import pytest

_PREFIX = "autograder_"
_KEY = pytest.StashKey[Namespace]()


def add_option(group: pytest.OptionGroup, name: str, **settings: Any) -> None:
    """Add an option, with a prefix if its name is taken."""
    try:
        group.addoption(name, **settings)
    except (ArgumentError, ValueError):
        group.addoption(_prefixed(name), **settings)


def flag(options: Namespace, name: str) -> str:
    """Return this run's spelling of one of our options, such as `--seed`."""
    is_taken = hasattr(options, _PREFIX + name.removeprefix("--").replace("-", "_"))
    return _prefixed(name) if is_taken else name


def without_prefixes(options: Namespace) -> Namespace:
    """Return parsed options in which ours have their usual names."""
    values = vars(options)
    ours = {key.removeprefix(_PREFIX): values[key] for key in values if key.startswith(_PREFIX)}
    return Namespace(**values | ours) if ours else options


def lab_options(config: pytest.Config) -> Namespace:
    """Return the options of a pytest run, in which ours have their usual names."""
    if _KEY not in config.stash:
        config.stash[_KEY] = without_prefixes(config.option)
    return config.stash[_KEY]


def _prefixed(name: str) -> str:
    return f"--autograder-{name.removeprefix('--')}"
