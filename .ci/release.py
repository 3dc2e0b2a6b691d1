"""The edits and checks for publishing the course. docs/releasing.md lists the steps.

Run it in the top directory. It needs only the standard library, and never commits, tags or uploads.
"""

from __future__ import annotations

import argparse
import datetime
import json
import re
import runpy
import subprocess
import sys
import tomllib
from pathlib import Path

PROJECT, README, CITATION = Path("pyproject.toml"), Path("README.md"), Path("CITATION.cff")
VERSION, CHANGELOG = Path("autograder/base/version.py"), Path("CHANGELOG.md")
INSTALL = Path("docs/install.md")
# An address goes into shell commands and Markdown unquoted, and must not contain a password.
ADDRESS = re.compile(r"https?://[\w.-]+(:\d+)?(/[\w.~%/-]*)?", re.ASCII)
RELEASE = re.compile(r"(0|[1-9][0-9]*)(\.(0|[1-9][0-9]*)){2}")

Edits = dict[Path, str]


class ReleaseError(Exception):
    """A step that cannot proceed. No file has been changed."""


def address_edits(repository: str, book: str) -> Edits:
    """Return the files with a new public address. On GitHub, `book` defaults to the Pages site."""
    repository = repository.rstrip("/").removesuffix(".git")
    for url in (repository, book or repository):
        if not ADDRESS.fullmatch(url):
            raise ReleaseError(f"{url!r} is not an address of the form https://HOST/PATH.")
    book = book or _pages_url(repository)
    urls = {"Repository": repository, "Documentation": book}
    table = "".join(f'"{label}" = "{url}"\n' for label, url in (_urls() | urls).items() if url)
    note = f"The course's repository is <{repository}>"
    note += f", and you can [read the book online]({book})." if book else "."
    return {
        PROJECT: _replaced(
            PROJECT, r"^\[project\.urls\]\n([^\[\n].*\n)*", f"[project.urls]\n{table}"
        ),
        README: _with_address(README, repository, note),
        INSTALL: _with_address(INSTALL, repository, note),
        CITATION: _citation({"repository-code": repository, "url": book}),
    }


def release_edits(version: str) -> Edits:
    """Return the files of the commit that is to be tagged as `version`."""
    series = runpy.run_path(str(VERSION))["SERIES"]
    if not RELEASE.fullmatch(version):
        raise ReleaseError(f"{version!r} is not a version of the form 1.0.0.")
    previous = [*map(int, series.split("."))]
    if [*map(int, version.split("."))][: len(previous)] <= previous:
        raise ReleaseError(f"{version} does not come after the versions of the series {series}.")
    _require_address()
    today = datetime.date.today().isoformat()
    return {
        VERSION: _replaced(VERSION, r'^SERIES = "[^"]*"', f'SERIES = "{version}"'),
        CHANGELOG: _replaced(CHANGELOG, r"^## Unreleased.*", f"## {version} ({today})"),
        CITATION: _citation({"version": version, "date-released": today}),
    }


def check(tag: str) -> None:
    """Raise `ReleaseError` unless the current commit can be published as `tag`."""
    _require_address()
    version = runpy.run_path(str(VERSION))["current_version"]()
    if tag != f"v{version}" or not RELEASE.fullmatch(version):
        raise ReleaseError(
            f"The tag is {tag}, but this commit builds as {version}. Run "
            "`make release VERSION=X.Y.Z`, commit the result, and tag that commit vX.Y.Z."
        )
    parent = subprocess.check_output(["git", "show", f"HEAD^:{VERSION.as_posix()}"], text=True)
    if f'SERIES = "{version}"' in parent:
        raise ReleaseError(
            f"An earlier commit set the series to {version}, so it has a higher version than {tag}. "
            "Tag that commit, or release the next version."
        )


def _require_address() -> None:
    urls = _urls()
    if "Repository" not in urls:
        raise ReleaseError("The public address is not set. Run `make address URL=...` first.")
    edits = address_edits(urls["Repository"], urls.get("Documentation", ""))
    for path in (README, INSTALL, CITATION):
        if edits[path] != path.read_text("utf-8"):
            raise ReleaseError(
                f"{path} lacks the address in {PROJECT}. Run `make address URL=...`."
            )


def _with_address(page: Path, repository: str, note: str) -> str:
    text = _replaced(page, r"^(Replace `URL` with|The course's repository is) .*", note)
    return re.sub(r"git\+[^\s`]+", f"git+{repository}", text)


def _urls() -> dict[str, str]:
    return dict(tomllib.loads(PROJECT.read_text("utf-8"))["project"].get("urls", {}))


def _pages_url(repository: str) -> str:
    if not (found := re.fullmatch(r"https://github\.com/([^/]+)/([^/]+)", repository)):
        return ""
    host, name = f"{found[1].lower()}.github.io", found[2]
    return f"https://{host}/" if name.lower() == host else f"https://{host}/{name}/"


def _replaced(path: Path, pattern: str, new: str) -> str:
    text, count = re.subn(pattern, new, path.read_text("utf-8"), count=1, flags=re.MULTILINE)
    if not count:
        raise ReleaseError(f"{path} has no line that matches {pattern}")
    return text


def _citation(fields: dict[str, str]) -> str:
    """Return the citation file with these fields set, or removed if they are empty."""
    text = CITATION.read_text("utf-8").rstrip() + "\n"
    for key, value in fields.items():
        line = f"{key}: {json.dumps(value)}\n" if value else ""
        text, count = re.subn(rf"^{key}:.*\n", line, text, flags=re.MULTILINE)
        text += "" if count else line
    return text


def _write(edits: Edits) -> None:
    for path, text in edits.items():
        path.write_bytes(text.encode())
    print(f"Updated {', '.join(map(str, edits))}.")


def main(arguments: list[str]) -> None:
    """Run one step, and exit with a message if it cannot proceed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("step", choices=["address", "prepare", "check"])
    parser.add_argument("value", help="the repository's address, the version, or the tag")
    parser.add_argument("--book", default="", help="the book's address")
    options = parser.parse_args(arguments)
    try:
        match options.step:
            case "address":
                _write(address_edits(options.value, options.book))
            case "prepare":
                _write(release_edits(options.value))
            case "check":
                check(options.value)
    except (ReleaseError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(sys.argv[1:])
