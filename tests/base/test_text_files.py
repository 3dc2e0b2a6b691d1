"""User-written files decode to the same text however an editor saved them."""

from __future__ import annotations

import pytest

from autograder.base.text_files import NotText, decode_text, floats_to_ints

TEXT = "# für alle\nseeds = 1\n"
ENCODINGS = ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"]


@pytest.mark.parametrize("encoding", ENCODINGS)
@pytest.mark.parametrize("end", ["\n", "\r\n", "\r"])
def test_encoding_and_line_endings_do_not_matter(encoding: str, end: str) -> None:
    assert decode_text(TEXT.replace("\n", end).encode(encoding)) == TEXT


def test_empty_file_decodes_to_an_empty_string() -> None:
    assert decode_text(b"") == decode_text(b"\xff\xfe") == decode_text(b"\xef\xbb\xbf") == ""


def test_error_names_the_undecodable_line() -> None:
    with pytest.raises(NotText, match=r"^line 3 is not UTF-8 text: save the file as UTF-8$"):
        decode_text("one\r\ntwo\r\nzwölf\r\n".encode("cp1252"))
    with pytest.raises(NotText, match=r"^line 2 is not UTF-16 text"):
        decode_text("one\ntwo".encode("utf-16") + b"\x00")


def test_whole_floats_become_integers() -> None:
    found = floats_to_ints({"a": [3.0, 2.5, True, "3.0"], "b": {"c": -1.0}, "d": float("inf")})
    assert repr(found) == "{'a': [3, 2.5, True, '3.0'], 'b': {'c': -1}, 'd': inf}"
