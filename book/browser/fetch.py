"""Rebuilds `runtime/` with npm and pip: run `python -m book.browser.fetch` after changing a version.

The browser's Python is Pyodide. Its files are stored compressed, so that they are small on every
host, and the page decompresses them. Building the book does not need this script.

`autograder/_metadata/requirements.txt` pins the Python packages, and `npm/package-lock.json` pins the
npm packages. To change one of the latter, run this in `npm/`:

    npm install --save-exact --package-lock-only --omit-lockfile-registry-resolved NAME@VERSION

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

from autograder.base.catalog import REPOSITORY
from autograder.base.project import metadata_path
from book.browser.pack import LIBRARY, RUNTIME, ZIP_TIMESTAMP, solid_archive

NPM = Path(__file__).with_name("npm")
# Packages that npm installs but that are not part of the runtime.
NOT_SHIPPED = {"@esbuild", "@types", "esbuild", "ws"}
MODIFIED = "This is Pyodide's copy of Python's standard library, with these files removed:\n\n"
PLATFORM = "pyemscripten_2026_0_wasm32"  # the wheel tag that matches this Pyodide
PACKAGES = ("msgspec", "networkx", "pytest")
COMPRESSED = ("pyodide.asm.wasm", "pyodide.asm.mjs")
# Standard library modules that no lab needs, and legacy encodings.
REMOVED_MODULES = (
    "ftplib", "imaplib", "mailbox", "nntplib", "pickletools", "poplib", "smtplib", "turtle",
    "wsgiref", "xmlrpc",
)  # fmt: skip
CODE_PAGES = re.compile(
    r"(?:cp(?!437)|mac_|iso|koi|big5|gb|euc|shift|johab|hz|kz|ptcp|tis|hp_|palmos).*"
)
# pytest uses only these modules of some packages, such as two of Pygments' five hundred lexers.
USED_MODULES = {
    "formatters": ("_mapping", "terminal"),
    "lexers": ("_mapping", "diff", "python"),
    "styles": ("_mapping",),
    "packaging": ("_structures", "version"),
}
# Jedi's type stubs for standard modules that no lab needs, or that the browser's Python lacks.
REMOVED_STUBS = (
    *REMOVED_MODULES, "_curses", "_tkinter", "_winapi", "ctypes", "curses", "dbm", "distutils",
    "email", "encodings", "http", "lib2to3", "msilib", "multiprocessing", "optparse", "sqlite3",
    "tarfile", "tkinter", "unittest", "urllib", "xml",
)  # fmt: skip
# Runs a script in Pyodide. Bytecode is smaller without the column numbers for tracebacks.
RUN_IN_PYODIDE = """
import { loadPyodide } from "pyodide";
const env = { PYTHONDONTWRITEBYTECODE: "1", PYTHONHASHSEED: "0", PYTHONNODEBUGRANGES: "1" };
const python = await loadPyodide({ env });
python.mountNodeFS("/library", "library");
python.mountNodeFS("/course", "packages");
python.runPython(process.argv[1]);
"""


def main() -> None:
    """Download everything into `runtime/`, with its licenses and a list of hashes."""
    shutil.rmtree(RUNTIME, ignore_errors=True)
    RUNTIME.mkdir()
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        shutil.copytree(NPM, directory, dirs_exist_ok=True)
        run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", cwd=directory)
        python = directory / "node_modules" / "pyodide"
        for each in COMPRESSED:
            compress(python / each)
        # Browsers reject a module without a MIME type, and a stock nginx has none for .mjs.
        shutil.copyfile(python / "pyodide.mjs", RUNTIME / "pyodide.js")
        lock = json.loads((python / "pyodide-lock.json").read_text(encoding="utf-8"))
        lock["packages"] = {}  # or Pyodide would try to download them
        (RUNTIME / "lock.json").write_text(json.dumps(lock), encoding="utf-8")
        unpack_library(python / "python_stdlib.zip", directory / "library")
        install(PACKAGES, directory / "packages")
        script = Path(__file__).with_name("precompile.py").read_text(encoding="utf-8")
        run("node", "--input-type=module", "--eval", RUN_IN_PYODIDE, script, cwd=directory)
        archive(LIBRARY, directory / "library", (directory / "library").rglob("*"))
        bundle_editor(directory)
        bundle_packages(directory / "packages")
        bundle_jedi(directory / "jedi", directory / "packages")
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


def unpack_library(original: Path, directory: Path) -> None:
    """Unpack the standard library without the modules that the labs do not need."""
    removed = []
    with ZipFile(original) as library:
        for name in sorted(library.namelist()):
            top, _, rest = name.partition("/")
            needed = top.removesuffix(".py") not in REMOVED_MODULES
            if needed and not (top == "encodings" and CODE_PAGES.match(rest)):
                library.extract(name, directory)
            else:
                removed.append(f"{name}\n")
    (directory / "MODIFIED.txt").write_text(MODIFIED + "".join(removed), encoding="utf-8")


def bundle_editor(directory: Path) -> None:
    """Bundle the editor, the zip library and their dependencies into one script."""
    options = ["--bundle", "--minify", "--format=esm", "--legal-comments=none", "--outdir=bundle"]
    run("npx", "esbuild", "editor.js", *options, cwd=directory)
    compress(directory / "bundle" / "editor.js")


def install(packages: Iterable[str], directory: Path) -> None:
    """Install the pinned versions of Python packages for Pyodide into `directory`."""
    options = ["--only-binary", ":all:", "--implementation", "cp", "--python-version", "314"]
    options += ["--abi", "cp314", "--platform", PLATFORM, "--target", str(directory)]
    options += ["--constraint", str(metadata_path("requirements.txt")), "--no-compile", "--quiet"]
    run(sys.executable, "-m", "pip", "install", *options, *packages, cwd=REPOSITORY)


def bundle_jedi(directory: Path, packages: Path) -> None:
    """Archive Jedi and its parser, with type stubs for the standard library and for msgspec."""
    install(["jedi"], directory)
    third_party = directory / "jedi" / "third_party"
    shutil.rmtree(third_party / "django-stubs")
    shutil.rmtree(third_party / "typeshed" / "stubs")
    stubs = third_party / "typeshed" / "stdlib"
    for name in REMOVED_STUBS:
        shutil.rmtree(stubs / name, ignore_errors=True)
        (stubs / f"{name}.pyi").unlink(missing_ok=True)
    patterns = {directory: ("**/*.py", "**/*.pyi", "**/grammar*.txt"), packages: ("msgspec/*.pyi",)}
    members = sorted(
        (path.relative_to(root).as_posix(), path.read_bytes())
        for root in patterns
        for pattern in patterns[root]
        for path in root.glob(pattern)
    )
    (RUNTIME / "jedi.zip.gz").write_bytes(solid_archive(members))


def bundle_packages(directory: Path) -> None:
    """Archive the packages that the suites import. networkx is separate, because few suites need it."""
    needed = set(filter(is_needed, directory.rglob("*")))
    networkx = needed.intersection((directory / "networkx").rglob("*"))
    archive("packages.zip.gz", directory, needed - networkx)
    # An import statement cannot wait for the browser to decompress a solid archive.
    with ZipFile(RUNTIME / "networkx.zip", "w") as packed:
        for path in sorted(networkx):
            info = ZipInfo(path.relative_to(directory).as_posix(), ZIP_TIMESTAMP)
            packed.writestr(info, path.read_bytes(), ZIP_DEFLATED)


def archive(name: str, directory: Path, paths: Iterable[Path]) -> None:
    """Write the files among `paths` to a solid archive in `runtime/`."""
    files = sorted(filter(Path.is_file, paths))
    members = ((path.relative_to(directory).as_posix(), path.read_bytes()) for path in files)
    (RUNTIME / name).write_bytes(solid_archive(members))


def is_needed(path: Path) -> bool:
    """Return whether a package's file can be imported at run time."""
    if path.suffix not in (".py", ".pyc", ".so") or {"tests", "bin", "licenses"} & {*path.parts}:
        return False
    used = USED_MODULES.get(path.parent.name)
    return used is None or path.stem in ("__init__", *used)


def collect_licenses(directory: Path) -> str:
    """Concatenate the licenses of all bundled packages."""
    owners: dict[str, list[str]] = {}  # by license text
    for path in sorted(directory.rglob("LICENSE*")):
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
