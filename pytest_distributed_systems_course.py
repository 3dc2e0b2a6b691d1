"""The pytest entry point, which loads `autograder.plugin` only for the course's files.

Pytest imports this module in every project that shares our environment. It must not import
`autograder` or `labs` there, because the project may have its own packages of those names. It
recognizes the course by the contents of files, since names such as `lock/lock.py` are common.
"""

from __future__ import annotations

import glob
import os
import re
import shlex
from collections.abc import Generator, Iterable, Iterator
from itertools import pairwise
from pathlib import Path

import pytest

_PLUGIN = "autograder.plugin"
_GIVEN = Path(__file__).with_name("labs")
_API = {
    "autograder.testing",
    "autograder.testkit",
    "autograder.cluster",
    "autograder.suites",
    _PLUGIN,
}
_SIGNATURES = {"autograder": "cluster/hosts", "labs": "node/hosts"}  # in every release
_FLAGS = ("--own-layers", "--nbval", "--nbval-lax")  # these take no value
_PROJECT_FILES = ("pyproject.toml", "setup.py", "setup.cfg", "pytest.ini", "tox.ini", ".git")
_IMPORT = re.compile(
    r'(?s:""".*?""")|#.*'  # skipped
    r"|^[ \t]*(?:from +([\w.]+) +)?import +(\([^)]*|[\w., *]+)|importorskip\(.([\w.]+)",
    re.MULTILINE,
)
_SOLUTION = re.compile(r"^[ \t]*#+ *BEGIN SOLUTION", re.MULTILINE)
_CLUSTER_TEST = re.compile(r"async def test\w*\([^)]*\bcluster\b")


@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_load_initial_conftests(
    early_config: pytest.Config, parser: pytest.Parser, args: list[str]
) -> Generator[None, object, object]:
    """Load the plugin if the arguments select a lab or a test that needs the autograder."""
    config, manager = early_config, early_config.pluginmanager
    if manager.is_blocked(_PLUGIN):
        return (yield)
    labs, others = _split_paths(config, parser, args)
    if manager.has_plugin(_PLUGIN) and not labs:  # after `-p`, the files' names are enough
        return (yield)
    unrelated = [path for path in others if not _has_course_tests(path, config)]
    if not labs and others == unrelated:
        return (yield)
    for options in (config.option, config.known_args_namespace):
        options.not_labs, options.unrelated_paths = [*map(str, others)], [*map(str, unrelated)]
    config.known_args_namespace.own_labs = [str(lab) for path in labs for lab in _own_labs(path)]
    if manager.has_plugin(_PLUGIN):
        return (yield)
    if not any(map(_must_configure_first, others)):
        _load_plugin(config, parser, args)
        return (yield)
    config.known_args_namespace.file_or_dir = [*map(str, others)]  # never a submission
    result = yield
    _load_plugin(config, parser, args)
    return result


def pytest_make_collect_report(collector: pytest.Collector) -> pytest.CollectReport | None:
    """Reject the tests of an own lab that the run did not select, because they cannot start its nodes."""
    if type(collector) is pytest.Module and collector.config.pluginmanager.has_plugin(_PLUGIN):
        for lab in _own_labs(collector.path):
            # Not imported sooner, because the plugin may be that of an early handout, which lacks it.
            from autograder.testing import LABS

            if lab.name not in LABS:
                advice = f"To test this lab, run: pytest {shlex.quote(os.path.relpath(lab))}"
                return pytest.CollectReport(collector.nodeid, "failed", advice, [])
    return None


def _load_plugin(config: pytest.Config, parser: pytest.Parser, args: list[str]) -> None:
    """Register the plugin, and repeat the steps of pytest's startup that it has missed."""
    config.pluginmanager.import_plugin(_PLUGIN)
    known, parsed = config.known_args_namespace, parser.parse_known_args(args)
    vars(known).update(vars(parsed), confcutdir=known.confcutdir)
    if plugin := config.pluginmanager.get_plugin(_PLUGIN):
        plugin.pytest_load_initial_conftests(config, parser, args)


def _must_configure_first(path: Path) -> bool:
    """Return whether a path's `conftest.py` files may add options, and can load before the plugin."""
    files = [each / "conftest.py" for each in (path, *path.parents, *_children(path, "test*"))]
    adds_options = any(re.search("pytest_(addoption|plugins)", _read(file)) for file in files)
    return adds_options and not any(map(_imports_a_lab, files))


def _split_paths(
    config: pytest.Config, parser: pytest.Parser, args: list[str]
) -> tuple[list[Path], list[Path]]:
    """Return the paths of this run that select labs, and the others."""
    here, (options, unknown) = Path.cwd(), parser.parse_known_and_unknown_args(args)
    names, roots = list(options.file_or_dir), []
    for before, after in pairwise([*args, ""]):
        option, _, value = before.partition("=")
        if option in ("--root", "--autograder-root"):
            roots.append(Path(os.path.abspath(value or after)))
        if before in unknown and not value and before not in _FLAGS and after in names:
            names.remove(after)  # the value of an option that pytest does not know yet
    if not names and (
        _is_lab(here) or _own_labs(here) or _is_labs_dir(here) or _is_workspace(here)
    ):
        names = ["."]
    paths = [Path(os.path.abspath(name.partition("::")[0])) for name in names]
    roots += [here, *_children(here)] if {"-h", "--help"} & {*args} else []
    labs = [path for path in (*paths, *roots) if _selects_labs(path)]
    labs += [path for name, path in zip(names, paths, strict=True) if _is_repeat_target(name, path)]
    labs += [path for path in paths if path not in labs and _own_labs(path)]
    if not names and not labs:
        patterns = config.getini("testpaths") if here == config.rootpath else []
        found = [here / name for each in patterns for name in glob.glob(each, recursive=True)]
        paths = found or [here]
    return labs, [path for path in paths if path not in labs]


def _is_repeat_target(argument: str, path: Path) -> bool:
    """Return whether an argument is like `lock::test_nested`, which pytest itself would reject."""
    return "::" in argument and os.path.isdir(path) and os.path.isdir(_GIVEN / path.name)


def _selects_labs(path: Path) -> bool:
    if os.path.isdir(path):
        return _is_lab(path) or _has_labs(path) or _is_workspace(path)
    if _is_lab(path.parent):
        return True
    here = Path.cwd()  # reports print paths that do not exist, such as `kv/test_losses.py`
    return not os.path.exists(path) and (_selects_labs(here) or bool(_course_around(here)))


def _is_lab(directory: Path) -> bool:
    """Return whether a directory has a lab's name, and one of that lab's files uses our code."""
    name = directory.name
    files = [directory / file.name for file in _children(_GIVEN / name, "[!_]*.py")]
    return bool(files) and (
        _is_ours(directory.parent, "labs")
        or _is_submission(directory)
        or any(_imports(file, {"labs.node", "kv.messages.Maybe"}) for file in files)
        or "%load_ext autograder.notebook" in _read(directory / f"{name}.ipynb")
    )


def _is_submission(directory: Path) -> bool:
    """Return whether a course collected a directory. Its student must not decide how pytest treats it."""
    return any(
        os.path.exists(batch.with_name("course.toml"))
        or _is_lab(batch.with_name("source") / directory.name)
        for batch in directory.parents[1:3]  # a milestone is one level deeper
        if batch.name == "submitted"
    )


def _own_labs(path: Path) -> list[Path]:
    """Return the directories that define the instructor's own labs which a path selects.

    For a collected submission, these are the course's. Otherwise the path must name the lab itself.
    """
    for batch in reversed(path.parents):  # a submission may imitate a course further down
        if batch.name == "submitted" and (added := _children(batch.with_name("added-labs"))):
            return [lab for lab in added if lab.name in path.parts or (path / lab.name).is_dir()]
    directory = path.parent if path.suffix in (".py", ".ipynb") else path
    if directory.name in ("hidden", "instructor_tests"):
        directory = directory.parent
    if not os.path.exists(directory):  # reports print `labs/election`, wherever the lab is
        here = Path.cwd()
        directory = here if here.name == directory.name else here / directory.name
    return [directory] if _is_own_lab(directory) else []


def _is_own_lab(directory: Path) -> bool:
    """Return whether a directory has an own lab's release, or its marked solution and tests."""
    names = ["labs", *(file.parent.name for file in _children(_GIVEN, "*/*.ipynb"))]
    may_be_solutions = any(os.path.isdir(directory / name) for name in names)
    if may_be_solutions or _is_submission(directory) or _is_lab(directory):
        return False
    if '"autograder_lab"' in _read(directory / "lab.json"):
        return True
    tests = _children(directory, "test_*.py")
    others = {*_children(directory, "*.py")}.difference(tests) if tests else ()
    has_solution = any(_SOLUTION.search(_read(file)) for file in others)
    return has_solution and any(_imports(file, _API) for file in tests)


def _has_labs(directory: Path) -> bool:
    labs = (directory / lab.name for lab in _children(_GIVEN))
    return any(os.path.isdir(lab) and _is_lab(lab) for lab in labs)


def _is_labs_dir(directory: Path) -> bool:
    return directory.name in ("labs", "solutions") and _has_labs(directory)


def _is_workspace(directory: Path) -> bool:
    return _has_labs(directory / "labs")


def _course_around(path: Path) -> Path | None:
    """Return the `labs/` or workspace around a path, unless another project's top level is closer."""
    for directory in (path, *path.parents):
        if _is_labs_dir(directory) or _is_workspace(directory):
            return directory
        if any(os.path.exists(directory / name) for name in _PROJECT_FILES):
            break
    return None


def _has_course_tests(path: Path, config: pytest.Config) -> bool:
    """Return whether a path is a usual place for a student's tests, or has a test that needs us."""
    directory = path if os.path.isdir(path) else path.parent
    course = _course_around(directory)
    if directory == course or any(map(_is_lab, directory.parents)):
        return True
    if course and directory.is_relative_to(course / "tests"):
        return True
    sources = {parent / "conftest.py" for parent in (directory, *directory.parents)}
    for file in _test_files(path, config):
        sources.add(file)
        if _lacks_cluster(file):
            if course or _course_around(Path.cwd()):
                return True
            sources.update(_children(file.parent, "*.py"))  # a helper may import the API
    if course and any(map(_imports_a_lab, sources)):
        return True
    return any("autograder" in _read(file) and _imports(file, _API) for file in sources)


def _lacks_cluster(file: Path) -> bool:
    """Return whether a test takes `cluster`, and its project does not seem to have such a fixture."""
    if not _CLUSTER_TEST.search(_read(file)):
        return False
    files = [file, *(parent / "conftest.py" for parent in file.parents)]
    return not any(re.search(r"(def|import\b.*) cluster\b|pytest_plugins", _read(f)) for f in files)


def _test_files(path: Path, config: pytest.Config) -> Iterator[Path]:
    """Yield the Python files that pytest would import for a path."""
    options = config.known_args_namespace
    ignored = {Path(os.path.abspath(name)) for name in options.ignore or ()}
    if not os.path.isdir(path):
        yield path
    for directory, subdirectories, names in os.walk(path):
        subdirectories[:] = [
            each.name
            for each in {Path(directory, name) for name in subdirectories} - ignored
            if not any(map(each.match, config.getini("norecursedirs")))
            and not any(os.path.exists(each / name) for name in ("pyvenv.cfg", "conda-meta"))
        ]
        files = {Path(directory, name) for name in names if name.endswith(".py")} - ignored
        patterns = ["conftest.py", *config.getini("python_files")]
        yield from (file for file in files if any(map(file.match, patterns)))


def _imports_a_lab(file: Path) -> bool:
    return _imports(file, (f"{each.parent.name}.{each.stem}" for each in _GIVEN.glob("*/*.py")))


def _imports(file: Path, modules: Iterable[str]) -> bool:
    """Return whether a file imports one of our modules. It may have syntax errors."""
    imported = [
        f"{package}.{name}.".lstrip(".")
        for package, names, optional in _IMPORT.findall(_read(file))
        for name in re.findall(r"[\w.*]+", names or optional)
    ]
    used = (each for each in modules if any(name.startswith(f"{each}.") for name in imported))
    return any(not _has_namesake(file, module) for module in used)


def _has_namesake(file: Path, module: str) -> bool:
    """Return whether a file's project has its own module with the name of one of ours."""
    package, name = module.split(".")[:2]
    copies = (parent / source / package for parent in file.parents for source in ("", "src"))
    return any(
        (os.path.isdir(copy / name) or os.path.isfile(copy / f"{name}.py"))
        and not _is_ours(copy, package)
        for copy in copies
    )


def _is_ours(directory: Path, package: str) -> bool:
    """Return whether a directory is a copy of one of our packages, from any release."""
    if package in _SIGNATURES:
        return os.path.exists(directory / _SIGNATURES[package])
    return any("labs.node" in _read(file) for file in _children(directory, "*.py"))


def _children(directory: Path, pattern: str = "*") -> list[Path]:
    return [directory / name for name in glob.glob(pattern, root_dir=directory)]


def _read(file: Path) -> str:
    try:
        return file.read_text("utf-8-sig", errors="replace") if file.is_file() else ""
    except OSError:
        return ""
