"""The site has a license for everything in its runtime, and every page links to them."""

from __future__ import annotations

import gzip
import json
import re

import pytest

from autograder.base.catalog import REPOSITORY
from book.browser.fetch import NOT_SHIPPED, NPM
from book.browser.pack import LIBRARY, LICENSES, RUNTIME, SITE_DIRECTORY, licenses, open_archive
from tests.book.site import Site

TEXT = licenses(REPOSITORY)
HEADINGS = "\n".join(re.findall(r"^(.+)\n={78}$", TEXT, re.MULTILINE)).lower()
LOCKED = json.loads((NPM / "package-lock.json").read_bytes())["packages"]
# Each library in Pyodide's binary and loader, with a string that proves its presence.
COMPILED_IN = {
    "Pyodide": b"PyInit__pyodide_core",
    "hiwire": b"hiwire_new",
    "Python": b"Python Software Foundation",
    "Emscripten": b"emscripten_",
    "libc++abi": b"libcxxabi",
    "bzip2": b"BZ2_bzCompress",
    "Expat": b"expat_2",
    "HACL*": b"HACL*",
    "libffi": b"ffi_call",
    "liblzma": b"lzma_code",
    "libmpdec": b"libmpdec",
    "mimalloc": b"mimalloc: ",
    "MiniLZ4": b"MiniLZ4",
    "SQLite": b"sqlite3_open",
    "stackframe": b"StackFrame",
    "Unicode": b"PyInit_unicodedata",
    "zlib": b"Mark Adler",
    "Zstandard": b"ZSTD_compress",
}


def test_libraries_in_the_binary_have_licenses() -> None:
    binary = b"".join(gzip.decompress(file.read_bytes()) for file in RUNTIME.glob("pyodide.*.gz"))
    assert [name for name, sign in COMPILED_IN.items() if sign not in binary] == []
    assert [name for name in COMPILED_IN if name.lower() not in HEADINGS] == []


def test_notices_are_for_the_versions_in_the_runtime() -> None:
    """An upgrade fails here until someone has checked NOTICES.txt against the new binary."""
    info = json.loads((RUNTIME / "lock.json").read_bytes())["info"]
    assert f"Pyodide {LOCKED['node_modules/pyodide']['version']}" in TEXT
    assert f"contain Python {info['python']}" in TEXT


@pytest.mark.parametrize("name", ["packages.zip.gz", "networkx.zip", "jedi.zip.gz"])
def test_python_packages_have_licenses(name: str) -> None:
    with open_archive(name) as archive:
        packages = {file.split("/")[0].lstrip("_") for file in archive.namelist() if "/" in file}
    packages.discard("pycache__")
    assert packages
    assert [package for package in packages if f"{package}-" not in HEADINGS] == []


def test_every_shipped_npm_package_is_pinned() -> None:
    locked = {path.removeprefix("node_modules/"): entry for path, entry in LOCKED.items() if path}
    wanted = json.loads((NPM / "package.json").read_bytes())["dependencies"]
    assert {name: locked[name]["version"] for name in wanted} == wanted
    for name, entry in locked.items():
        assert entry["integrity"].startswith("sha512-"), name
        assert "resolved" not in entry, f"{name} is tied to one registry"

    headings = re.findall(r"^(.+)\n={78}$", (RUNTIME / LICENSES).read_text("utf-8"), re.MULTILINE)
    from_pypi = re.compile(r"-\d|^jedi/")
    shipped = {name for name in ", ".join(headings).split(", ") if not from_pypi.search(name)}
    pinned = {name for name in locked if name.partition("/")[0] not in NOT_SHIPPED}
    assert shipped | {"pyodide"} == pinned


def test_the_standard_library_is_marked_as_modified() -> None:
    with open_archive(LIBRARY) as archive:
        removed = archive.read("MODIFIED.txt").decode().splitlines()[2:]
        assert "ftplib.py" in removed
        assert not {*removed} & {*archive.namelist()}
    assert re.search(r"python_stdlib\.zip\.gz\n.*MODIFIED", TEXT)


def test_the_site_has_the_licenses(site: Site) -> None:
    assert (site.html / SITE_DIRECTORY / LICENSES).read_text("utf-8-sig") == TEXT
