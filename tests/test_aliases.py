"""Released import paths and names still work after renames."""

from __future__ import annotations

import dataclasses
import importlib
import inspect
import subprocess
import sys
from collections.abc import Iterator
from operator import attrgetter
from pathlib import Path

import pytest

from autograder import _compat
from autograder.catalog import REPOSITORY
from labs import _compat as node_compat
from labs._compat import Aliases, parse
from tests.helpers import write_root

TABLES = pytest.mark.parametrize(
    "aliases", [_compat.ALIASES, node_compat.ALIASES], ids=lambda aliases: aliases.package
)


@TABLES
def test_every_former_module_leads_to_a_current_one(aliases: Aliases) -> None:
    for old, new in aliases.modules.items():
        assert not (REPOSITORY / f"{old.replace('.', '/')}.py").exists(), f"{old} is reused"
        former, current = importlib.import_module(old), importlib.import_module(new)
        if new.startswith(f"{old}."):  # the module became a package
            public = {name: value for name, value in vars(current).items() if name[0] != "_"}
            assert {name: getattr(former, name) for name in public} == public
        else:
            assert former.__file__ == current.__file__


@TABLES
def test_every_former_name_leads_to_the_renamed_object(aliases: Aliases) -> None:
    for module, pairs in aliases.names.items():
        for old in parse(pairs):
            holder, new = aliases.locate(module, old)
            value = getattr(importlib.import_module(module), old)
            assert vars(holder)[new] in (value, getattr(value, "__wrapped__", None)), (module, old)


@TABLES
def test_every_former_parameter_leads_to_a_current_one(aliases: Aliases) -> None:
    for module, routines in aliases.parameters.items():
        for name, pairs in routines.items():
            wrapper = attrgetter(name)(importlib.import_module(module))
            current = inspect.signature(wrapper.__wrapped__).parameters
            assert {*parse(pairs).values()} <= {*current}, (module, name)


@TABLES
def test_every_former_member_leads_to_one_that_its_class_uses(aliases: Aliases) -> None:
    for name, classes in aliases.members.items():
        module = importlib.import_module(name)

        for cls, pairs in classes.items():
            bases = getattr(module, cls).__mro__
            ours = [base for base in bases if base.__module__.startswith(aliases.package)]
            source = "".join(Path(inspect.getfile(base)).read_text("utf-8") for base in ours)
            for old, new in parse(pairs).items():
                assert old in vars(getattr(module, cls))
                assert new in source, f"{name}:{cls} has no {new}"


def test_every_reworded_rule_description_is_still_in_use() -> None:
    paths = (REPOSITORY / "autograder").glob("*/**/*.py")
    source = "".join(path.read_text(encoding="utf-8") for path in paths)
    assert [phrase for phrase in _compat.RULE_DESCRIPTIONS if phrase not in source] == []


def test_a_program_may_start_with_a_former_path() -> None:
    program = (
        "import autograder.notebook.cells, autograder.gossip.workloads.echo\n"
        "from autograder.points import *\n"
        "print(points.__name__, autograder.gossip.workloads.echo.Echo.name)"
    )
    output = subprocess.check_output([sys.executable, "-c", program], cwd=REPOSITORY, text=True)
    assert output == "points echo\n"


@pytest.fixture
def sample(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Install a package in which a module, a constant, a class and its members were renamed."""
    source = (
        "import dataclasses\n"
        "_LIMIT = 1\n"
        "def _double(value): return 2 * value\n"
        "@dataclasses.dataclass\n"
        "class Profile:\n"
        "    loss: float = 0\n"
        "    def describe(self): return (self.loss, _LIMIT)\n"
        "def halve(value): return value / 2\n"
        "class Clerk:\n"
        "    def __init__(self, timeout): self.timeout = timeout\n"
        "    def wait(self, factor): return factor * self.timeout\n"
        "    @classmethod\n"
        "    def create(cls, timeout): return cls(timeout)\n"
    )
    write_root(tmp_path, {"sample/__init__.py": "", "sample/profiles.py": source})
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setattr(sys, "meta_path", [*sys.meta_path])
    importlib.import_module("sample")
    names = {"weather": "Weather=Profile _LIMIT _double"}
    members = {"profiles:Profile": "lost=loss tell=describe"}
    parameters = {
        "weather:double": "it=value",
        "profiles:halve": "it=value",
        "profiles:Clerk.__init__": "patience=timeout",
        "profiles:Clerk.create": "patience=timeout",
        "profiles:Clerk.wait": "times=factor",
    }
    Aliases("sample", {"weather": "profiles"}, names, members, parameters).install()
    yield
    for name in [name for name in sys.modules if name.partition(".")[0] == "sample"]:
        del sys.modules[name]


@pytest.mark.usefixtures("sample")
def test_former_fields_can_be_passed_read_and_assigned() -> None:
    from sample.weather import Weather

    profile = Weather(lost=0.5)
    assert (profile.lost, profile.tell()) == (0.5, (0.5, 1))
    assert dataclasses.replace(profile, lost=0.25).loss == 0.25
    profile.lost = 1
    assert profile.loss == 1


@pytest.mark.usefixtures("sample")
def test_a_former_function_accepts_its_former_keywords() -> None:
    from sample.weather import double

    assert (double(it=2), double(3)) == (4, 6)


@pytest.mark.usefixtures("sample")
@pytest.mark.parametrize("path", ["sample.profiles", "sample.weather"])
def test_a_routine_that_kept_its_name_accepts_its_former_keywords(path: str) -> None:
    module = importlib.import_module(path)

    assert module.halve(it=4) == module.halve(value=4) == module.halve(4) == 2
    assert module.Clerk(patience=2).wait(times=3) == module.Clerk(timeout=2).wait(factor=3) == 6
    assert module.Clerk.create(patience=2).timeout == 2


@pytest.mark.usefixtures("sample")
def test_assigning_to_a_former_module_changes_the_current_one() -> None:
    from sample import profiles, weather

    weather.LIMIT = 2
    assert profiles.Profile().describe() == (0, 2)


@pytest.mark.usefixtures("sample")
def test_a_name_that_never_existed_is_an_import_error() -> None:
    with pytest.raises(ImportError, match="cannot import name 'nothing'"):
        from sample.weather import nothing  # noqa: F401
    with pytest.raises(ModuleNotFoundError):
        importlib.import_module("sample.nothing")
