"""Only the CSS rules that nothing can match are removed."""

from __future__ import annotations

from pathlib import Path

import pytest

from book.tooling.styles import remove_unused_css


@pytest.mark.parametrize(
    ("sheet", "kept"),
    [
        (".shown{a:1}.unused{a:2}", ".shown{a:1}"),
        (".shown .unused{a:1}p{a:2}", "p{a:2}"),
        (".unused,.shown>b{a:1}", ".unused,.shown>b{a:1}"),
        ("p:not(.unused){a:1}", "p:not(.unused){a:1}"),
        (".added{a:1}.icon-moon{a:2}", ".added{a:1}.icon-moon{a:2}"),
        ("@media print{.unused{a:1}.shown{a:2}}", "@media print{.shown{a:2}}"),
        ("/*! license */@font-face{a:1}", "/*! license */@font-face{a:1}"),
    ],
)
def test_rules_used_by_pages_and_scripts_are_kept(tmp_path: Path, sheet: str, kept: str) -> None:
    static = tmp_path / "_static"
    static.mkdir()
    (tmp_path / "page.html").write_text('<p class="shown">')
    (static / "theme.js").write_text('list.add("added", `icon-${name}`)')
    (static / "mystnb.css").write_text(sheet)
    remove_unused_css(tmp_path)
    assert (static / "mystnb.css").read_text() == kept
