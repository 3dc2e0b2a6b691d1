"""Sanitizing and escaping of untrusted text, such as the output of a student's program."""

from __future__ import annotations

import re

import msgspec

_ANSI_ESCAPE = re.compile(r"\x1b(?:\[[0-?]*[ -/]*[@-~]|\][^\x07\x1b]*(?:\x07|\x1b\\)?)")
# Control characters, characters that reorder or hide text, and those that XML or UTF-8 cannot
# encode.
UNSAFE_CHARACTER = re.compile(
    r"[\x00-\x08\x0b-\x1f\x7f-\x9f\xad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff"
    r"\ud800-\udfff\ufff9-\ufffb\ufffe\uffff\U000e0000-\U000e007f]"
)

MAX_EVIDENCE = 8_000  # maximum characters in a failure message
MAX_SENTENCE = 600  # maximum characters in a guarantee, a command or a warning


def block(text: str, limit: int) -> str:
    """Truncate text to `limit` characters, remove ANSI escapes and replace unsafe characters."""
    head = text[: 2 * limit]  # bounds the work for huge input
    clean = UNSAFE_CHARACTER.sub(
        "\N{REPLACEMENT CHARACTER}", _ANSI_ESCAPE.sub("", head.replace("\r\n", "\n"))
    )
    truncated = len(clean) > limit or len(head) < len(text)
    return f"{clean[: limit - 1]}…" if truncated else clean


def line(text: str, limit: int) -> str:
    """Sanitize text as `block` does, and put it on one line."""
    if len(text) <= limit and text.isascii() and text.isprintable():  # the usual case, for speed
        return text
    return block(text, limit).replace("\n", "⏎").replace("\t", " ")


def escaped(text: str) -> str:
    """Escape text for an HTML or XML element or a quoted attribute."""
    import html  # slow to import, and most commands write no page

    return html.escape(text, quote=True)


def attributes(**values: str | float) -> str:
    """Format escaped attributes, each after a space. Write `class_` for `class` and `_` for `-`."""
    return "".join(
        f' {name.rstrip("_").replace("_", "-")}="{escaped(str(value))}"'
        for name, value in values.items()
    )


def script_json(data: object) -> str:
    """Encode data as JSON that cannot close the `<script>` element that contains it."""
    text = msgspec.json.encode(data).decode()
    return text.replace("&", "\\u0026").replace("<", "\\u003c").replace(">", "\\u003e")
