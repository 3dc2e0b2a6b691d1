"""A check of the pinned packages and the browser runtime against the advisory database OSV.

It exits with 1 if a package has an advisory that is not in `ACCEPTED`, and with 2 if the check failed.
Python itself and the C libraries that are compiled into Pyodide are not packages, and are not checked.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import urllib.request
from collections.abc import Iterator
from pathlib import Path
from typing import NamedTuple

PROJECT = Path(__file__).resolve().parents[1]
TIMEOUT = 120  # seconds
# Advisories that do not affect the course, each as "ID": "the reason".
ACCEPTED: dict[str, str] = {}


class Package(NamedTuple):
    """A package to look up."""

    ecosystem: str
    name: str
    version: str


def pinned_packages() -> Iterator[Package]:
    """Yield the pinned Python packages, including those for other platforms."""
    for line in _read("autograder/_metadata/requirements.txt").splitlines():
        if requirement := re.split("[#;]", line)[0].strip():
            name, _, version = requirement.partition("==")
            yield Package("PyPI", name, version)


def npm_packages() -> Iterator[Package]:
    """Yield the locked packages of the browser runtime and of the JavaScript checks."""
    for directory in ("book/browser/npm", ".ci/scripts"):
        for path, entry in json.loads(_read(f"{directory}/package-lock.json"))["packages"].items():
            if path:  # the empty path is our own package
                yield Package("npm", path.rpartition("node_modules/")[2], entry["version"])


def browser_packages() -> Iterator[Package]:
    """Yield the Python packages in the runtime."""
    headings = re.findall(r"(?m)^(.+)\n={78}$", _read("book/browser/runtime/LICENSES.txt"))
    for name in ", ".join(headings).split(", "):
        if wheel := re.fullmatch(r"(\w+)-(\d.*)", name):
            yield Package("PyPI", wheel[1], wheel[2])


def find_advisories(url: str, packages: list[Package]) -> Iterator[tuple[Package, str]]:
    """Yield each affected package with the ID of its advisory."""
    queries = [
        {"package": {"ecosystem": ecosystem, "name": name}, "version": pin}
        for ecosystem, name, pin in packages
    ]
    body = json.dumps({"queries": queries}).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=TIMEOUT) as response:
        results = json.load(response)["results"]
    for package, result in zip(packages, results, strict=True):
        if result.get("next_page_token"):
            raise ValueError(f"the list of advisories for {package.name} is incomplete")
        yield from ((package, advisory["id"]) for advisory in result.get("vulns", ()))


def _read(name: str) -> str:
    return (PROJECT / name).read_text("utf-8")


def main(arguments: list[str]) -> int:
    """Print the advisories, and return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("url", help="the address of OSV's querybatch endpoint")
    url = parser.parse_args(arguments).url
    packages = sorted({*pinned_packages(), *npm_packages(), *browser_packages()})
    try:
        found = list(find_advisories(url, packages))
    except (OSError, ValueError, KeyError) as error:
        print(f"Could not check for advisories at {url}: {error!r}", file=sys.stderr)
        return 2
    for (ecosystem, name, version), advisory in found:
        note = f" (accepted: {ACCEPTED[advisory]})" if advisory in ACCEPTED else ""
        print(f"{ecosystem} {name} {version}: {advisory}{note}")
    unresolved = sum(advisory not in ACCEPTED for _, advisory in found)
    print(f"Checked {len(packages)} packages. Unresolved advisories: {unresolved}.")
    return 1 if unresolved else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
