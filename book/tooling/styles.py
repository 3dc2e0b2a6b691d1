"""Removes the theme's CSS rules that nothing in the site can match.

The theme is general-purpose: it has rules for two thousand icons, and for grids and colors of every
kind.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from pathlib import Path
from typing import Any

import tinycss2

SHEETS = ("styles/pydata-sphinx-theme.css", "sphinx-design*.css", "mystnb*.css")  # in `_static`
WORD = re.compile(r"[\w-]+")
# The prefix of a class name that a script builds: "fa-" + icon, or `fa-${icon}`.
PREFIX = re.compile(r"""([a-z][\w-]*-)(?:["']\s*\+|\$\{)""")


def remove_unused_css(html: Path) -> None:
    """Keep only the rules whose classes appear in a page or script of the site at `html`."""
    scripts = [file.read_text(encoding="utf-8") for file in (html / "_static").rglob("*.js")]
    pages = [file.read_text(encoding="utf-8") for file in html.glob("*.html")]
    lines = {line for text in (*scripts, *pages) for line in text.splitlines()}  # most are repeated
    words = set(WORD.findall("\n".join(lines)))
    prefixes = tuple(prefix for text in scripts for prefix in PREFIX.findall(text))
    for sheet in (file for name in SHEETS for file in (html / "_static").glob(name)):
        rules = tinycss2.parse_stylesheet(sheet.read_text(encoding="utf-8"))
        kept = _used_rules(rules, lambda name: name in words or name.startswith(prefixes))
        sheet.write_text("".join(kept), encoding="utf-8")


def _used_rules(rules: Iterable[Any], is_used: Callable[[str], bool]) -> Iterator[str]:
    """Yield the text of each rule, unless every one of its selectors requires an unused class."""
    for rule in rules:
        if rule.type == "at-rule" and rule.lower_at_keyword == "media":
            inner = "".join(_used_rules(tinycss2.parse_rule_list(rule.content), is_used))
            yield f"@media{tinycss2.serialize(rule.prelude)}{{{inner}}}"
        elif rule.type != "qualified-rule" or any(
            all(map(is_used, names)) for names in _required_classes(rule.prelude)
        ):
            yield rule.serialize()


def _required_classes(selectors: Iterable[Any]) -> list[list[str]]:
    """Return the classes that each selector requires, ignoring those in parentheses as in `:not(.x)`."""
    classes: list[list[str]] = [[]]
    previous = None
    for token in selectors:
        if token == ",":
            classes.append([])
        elif previous == "." and token.type == "ident":
            classes[-1].append(token.value)
        previous = token
    return classes
