"""Rebuilds `runtime/` with npm and pip: run `python -m book.browser.fetch` after changing a version.

The browser's Python is Pyodide. Its files are stored compressed, so that they are small on every
host, and the page decompresses them. Building the book does not need this script.

After changing the version of Pyodide or msgspec, update `NOTICES.txt`. It has the licenses of the
code that is compiled into them, which their packages do not include.
"""

from __future__ import annotations

import gzip
import hashlib
import json
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable
from pathlib import Path
from zipfile import ZIP_DEFLATED, ZipFile, ZipInfo

from autograder.catalog import REPOSITORY
from book.browser.pack import RUNTIME, ZIP_TIMESTAMP

PYODIDE = "pyodide@314.0.8"
EDITOR = ("codemirror@6.0.2", "@codemirror/lang-python@6.2.1", "esbuild@0.28.2")
ZIP = "fflate@0.8.4"
# Packages that npm installs but that are not part of the runtime.
NOT_SHIPPED = {"@esbuild", "@types", "esbuild", "ws"}
MODIFIED = "This is Pyodide's copy of Python's standard library, with these files removed:\n\n"
PLATFORM = "pyemscripten_2026_0_wasm32"  # the wheel tag that matches this Pyodide
PACKAGES = ("msgspec", "networkx", "pytest")
COMPRESSED = ("pyodide.asm.wasm", "pyodide.asm.mjs")
LIBRARY = "python_stdlib.zip"
# Standard library modules that no lab needs, and legacy encodings.
REMOVED_MODULES = (
    "ftplib", "imaplib", "mailbox", "nntplib", "pickletools", "poplib", "smtplib", "turtle",
    "wsgiref", "xmlrpc",
)  # fmt: skip
CODE_PAGES = re.compile(
    r"(?:cp(?!437)|mac_|iso|koi|big5|gb|euc|shift|johab|hz|kz|ptcp|tis|hp_|palmos).*"
)
# pytest depends on Pygments but uses only two of its five hundred lexers.
LEXERS = ("__init__.py", "_mapping.py", "diff.py", "python.py")
SCRIPT = """
export { basicSetup, EditorView } from "codemirror";
export { python } from "@codemirror/lang-python";
export { indentWithTab } from "@codemirror/commands";
export { Decoration, keymap } from "@codemirror/view";
export { EditorState } from "@codemirror/state";
export { unzipSync, zipSync } from "fflate";
import { HighlightStyle, syntaxHighlighting } from "@codemirror/language";
import { tags } from "@lezer/highlight";
export { indentUnit } from "@codemirror/language";
const kinds = {
  keyword: [tags.keyword, tags.modifier],
  string: [tags.string, tags.special(tags.string)],
  number: [tags.number, tags.bool, tags.null],
  comment: [tags.comment],
  name: [tags.definition(tags.variableName), tags.definition(tags.className)],
};
export const colours = syntaxHighlighting(HighlightStyle.define(
  Object.entries(kinds).map(([name, tag]) => ({ tag, color: `var(--code-${name})` })),
));
"""


def main() -> None:
    """Download everything into `runtime/`, with its licenses and a list of hashes."""
    shutil.rmtree(RUNTIME, ignore_errors=True)
    RUNTIME.mkdir()
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        run(
            "npm",
            "install",
            "--ignore-scripts",
            "--no-audit",
            "--no-fund",
            PYODIDE,
            *EDITOR,
            ZIP,
            cwd=directory,
        )
        python = directory / "node_modules" / "pyodide"
        for each in COMPRESSED:
            compress(python / each)
        # Browsers reject a module without a MIME type, and a stock nginx has none for .mjs.
        shutil.copyfile(python / "pyodide.mjs", RUNTIME / "pyodide.js")
        lock = json.loads((python / "pyodide-lock.json").read_text(encoding="utf-8"))
        lock["packages"] = {}  # or Pyodide would try to download them
        (RUNTIME / "lock.json").write_text(json.dumps(lock), encoding="utf-8")
        bundle_library(python / LIBRARY)
        bundle_editor(directory)
        bundle_packages(directory / "packages")
        (RUNTIME / "LICENSES.txt").write_text(collect_licenses(directory), encoding="utf-8")
    sums = [
        f"{hashlib.sha256(file.read_bytes()).hexdigest()}  {file.name}\n"
        for file in _runtime_files()
    ]
    (RUNTIME / "SHA256SUMS").write_text("".join(sums), encoding="utf-8")


def _runtime_files() -> list[Path]:
    return [file for file in sorted(RUNTIME.iterdir()) if file.name != "SHA256SUMS"]


def run(*command: str, cwd: Path) -> None:
    """Run a command in the directory `cwd`, and raise `CalledProcessError` if it fails."""
    subprocess.run(command, cwd=cwd, check=True)


def compress(file: Path) -> None:
    """Write a gzipped copy of `file` to `runtime/`."""
    packed = gzip.compress(file.read_bytes(), 9, mtime=0)
    (RUNTIME / f"{file.name}.gz").write_bytes(packed)


def bundle_library(original: Path) -> None:
    """Repack the standard library without the modules that the labs do not need."""
    with (
        ZipFile(original) as old,
        ZipFile(RUNTIME / LIBRARY, "w", ZIP_DEFLATED, compresslevel=9) as new,
    ):
        removed = []
        for name in sorted(old.namelist()):
            top, _, rest = name.partition("/")
            needed = top.removesuffix(".py") not in REMOVED_MODULES
            if needed and not (top == "encodings" and CODE_PAGES.match(rest)):
                new.writestr(ZipInfo(name, ZIP_TIMESTAMP), old.read(name), ZIP_DEFLATED)
            else:
                removed.append(f"{name}\n")
        new.writestr(
            ZipInfo("MODIFIED.txt", ZIP_TIMESTAMP), MODIFIED + "".join(removed), ZIP_DEFLATED
        )


def bundle_editor(directory: Path) -> None:
    """Bundle the editor, the zip library and their dependencies into one script."""
    (directory / "editor.mjs").write_text(SCRIPT, encoding="utf-8")
    build = directory / "node_modules" / "esbuild" / "install.js"
    run("node", str(build), cwd=build.parent)
    options = ["--bundle", "--minify", "--format=esm", "--outfile=editor.js"]
    run("npx", "esbuild", "editor.mjs", *options, "--legal-comments=none", cwd=directory)
    compress(directory / "editor.js")


def bundle_packages(directory: Path) -> None:
    """Archive the packages that the suites import. networkx is separate, because few suites need it."""
    options = ["--only-binary", ":all:", "--implementation", "cp", "--python-version", "314"]
    options += ["--abi", "cp314", "--platform", PLATFORM, "--target", str(directory)]
    pinned = ["--constraint", str(REPOSITORY / "requirements.txt")]
    run(
        sys.executable,
        "-m",
        "pip",
        "install",
        "--quiet",
        *options,
        *pinned,
        *PACKAGES,
        cwd=REPOSITORY,
    )
    networkx = directory / "networkx"
    archive("networkx.zip", directory, networkx.rglob("*"))
    archive(
        "packages.zip",
        directory,
        (path for path in directory.rglob("*") if networkx not in path.parents),
    )


def archive(name: str, directory: Path, paths: Iterable[Path]) -> None:
    """Write the needed files among `paths` to an archive in `runtime/`."""
    with ZipFile(RUNTIME / name, "w", ZIP_DEFLATED, compresslevel=9) as packed:
        for path in sorted(filter(is_needed, paths)):
            info = ZipInfo(path.relative_to(directory).as_posix(), ZIP_TIMESTAMP)
            packed.writestr(info, path.read_bytes(), ZIP_DEFLATED)


def is_needed(path: Path) -> bool:
    """Return whether a package's file can be imported at run time."""
    if path.suffix not in (".py", ".so") or {"tests", "__pycache__", "bin"} & {*path.parts}:
        return False
    if path.parent.name == "styles" and path.name not in ("__init__.py", "_mapping.py"):
        return False
    return path.parent.name != "lexers" or path.name in LEXERS


def collect_licenses(directory: Path) -> str:
    """Concatenate the licenses of all bundled packages."""
    found = [
        *(directory / "node_modules").rglob("LICENSE*"),
        *(directory / "packages").rglob("LICENSE*"),
    ]
    owners: dict[str, list[str]] = {}  # by license text
    for path in sorted(found):
        package = path.relative_to(directory).parent.parts[1:]
        if package[0] not in NOT_SHIPPED:
            text = path.read_text(encoding="utf-8", errors="replace").strip()
            name = "/".join(package).partition(".dist-info")[0]
            owners.setdefault(text, []).append(name)
    return "".join(
        f"{', '.join(names)}\n{'=' * 78}\n{text}\n\n\n" for text, names in owners.items()
    )


if __name__ == "__main__":
    main()
