"""The `course.toml` file, which sets a course's test weights and grading options."""

from __future__ import annotations

import functools
import logging
import os
import re
import tomllib
from collections.abc import Collection, Sequence
from dataclasses import replace
from datetime import tzinfo
from pathlib import Path
from typing import Annotated, Any, Literal, NamedTuple, get_args

import msgspec

from autograder.base.catalog import LABS, RENAMED_TESTS, Lab, assignment_named
from autograder.base.shell import display_path
from autograder.base.steps import MODES, Mode
from autograder.base.text_files import NotText, decode_text, floats_to_ints
from autograder.base.verdict import Grade, LabVerdict
from autograder.base.wording import counted
from autograder.cluster.runner.decorators import hardening_points, original_name
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.course.settings.deadlines import parse_zone
from autograder.course.settings.exceptions_table import add_exceptions
from autograder.course.settings.grading_config import TIME_LIMIT, UNCONFINED, GradingConfig
from autograder.course.settings.lab_origin import require_current
from autograder.course.settings.nbgrader_dates import (
    DATABASE,
    Query,
    add_due_dates,
    add_extensions,
    query_file,
)
from autograder.course.settings.policy import (
    INHERITED,
    Hours,
    PolicySettings,
    at_key,
    check_cap,
    check_penalty,
    resolve_times,
)
from autograder.course.settings.policy import SettingsError as SettingsError
from autograder.course.settings.policy import Text as Text
from autograder.course.settings.renamed_tests import (
    describe_moved,
    describe_removed,
    describe_renames,
    resolve_renames,
)
from autograder.course.settings.suites import (
    check_directories,
    check_own_tests,
    lab_directory,
    milestone_tests,
    register_added_labs,
)
from autograder.course.settings.suites import check_name as _check_name
from autograder.grading.tests import all_tests, list_tests, listing_command, score
from autograder.grading.tests import with_weight as with_weight

_FILE_NAME = "course.toml"
_NEAR_NAME = re.compile(
    r"courses?( ?\(\d+\)| \d)?\.(toml|tml|tom|tmol|toml\.toml)( ?\(\d+\))?(\.txt|\.rtf)? *",
    re.IGNORECASE,
)
_MAX_FILE_BYTES = 1 << 20
_TOML_TYPE_NAMES = {
    "object": "a table",
    "array": "a list",
    "str": "a string",
    "int": "a whole number",
    "float": "a number",
    "bool": "true or false",
}

Seeds = Annotated[int, msgspec.Meta(ge=1, le=1_000)]
Seconds = Annotated[float, msgspec.Meta(gt=0, le=86_400)]
Weight = Annotated[int, msgspec.Meta(ge=0, le=10_000)]
# Gradescope's values.
Visibility = Literal["visible", "after_due_date", "after_published", "hidden"]


class MilestoneSettings(PolicySettings, frozen=True):
    """One milestone's settings. After parsing, `tests` has the names of single tests."""

    tests: list[str]


class LabSettings(PolicySettings, msgspec.Struct, frozen=True):
    """One lab's settings. `weights` gives points by test name, and tests in `left_out` are not scored."""

    weights: dict[str, Weight] = {}
    left_out: list[str] = []
    hardening: bool | None = None  # None leaves it to the course
    seeds: Seeds | None = None
    time_limit: Seconds | None = None
    secret_file: Text | None = None
    milestones: dict[str, MilestoneSettings] = {}


class CourseSettings(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The course-wide and per-lab settings. Paths are relative to `folder`, the file's directory."""

    seeds: Seeds | None = None
    time_limit: Seconds = TIME_LIMIT
    secret_file: Text | None = None
    sandbox: str = BEST
    unconfined: bool = False
    smaller: bool = False
    labs: dict[str, LabSettings] = {}
    folder: str = "."
    gradescope_visibility: Visibility = "after_published"  # a failed test's result shows its seed
    timezone: Text | None = None
    late_penalty: Text | None = None
    grace_hours: Hours = 0
    grace_hours_per_term: Hours = 0
    assume_on_time: bool = False
    checkoff_scores: Text | None = None
    visible_tests: Text | None = None
    hidden_tests: Text | None = None
    exceptions: Text | None = None  # after parsing, this file's entries are in `labs`
    outlines: bool = True  # whether students receive each step's most detailed hint
    approaches: bool = True
    mode: Mode | None = None  # the students' default; None leaves it to the edition
    safety_cap: float | None = None  # after parsing, each lab and milestone has its own
    hardening: bool | None = None  # whether the hardening tests have points

    @property
    def zone(self) -> tzinfo | None:
        """The course's time zone, if it has one."""
        return parse_zone(self.timezone) if self.timezone else None

    def policies(self) -> dict[str, PolicySettings]:
        """Return the settings of each configured lab and milestone, by the assignment's name."""
        policies: dict[str, PolicySettings] = dict(self.labs)
        for lab, settings in self.labs.items():
            policies |= {f"{lab}-{name}": each for name, each in settings.milestones.items()}
        return policies

    def assignment(self, name: str) -> Lab:
        """Return a lab or milestone with the tests to run. Raise `SettingsError` if it is unknown."""
        lab = assignment_named(name)
        if lab is None or (lab.milestone and name not in self.policies()):
            known = ", ".join({**LABS, **self.policies()})
            raise SettingsError(f"There is no lab or milestone {name!r}. Expected one of {known}.")
        hidden = lab_directory(self.folder, self.hidden_tests, lab.name)
        if hidden and lab.directory:
            raise SettingsError(f"hidden_tests: move the tests in {hidden} to the lab's hidden/.")
        milestones = self.of(lab.name).milestones
        lab = replace(
            lab,
            milestones=tuple(milestones),
            selected=tuple(milestones[lab.milestone].tests) if lab.milestone else None,
            visible_tests=lab_directory(self.folder, self.visible_tests, lab.name),
            hidden_tests=hidden or lab.hidden_tests,
        )
        return replace(lab, weights=tuple(self._optional_weights(lab).items()))

    def _optional_weights(self, lab: Lab) -> dict[str, int]:
        """Return the weights of an assignment's optional tests, which decide whether those count.

        A hardening test has its own points if the course switches them on, or if the milestone names it.
        The weights of the other tests are applied to stored verdicts, so that changing one reruns nothing.
        """
        settings, has_hardening = self.of(lab.name), self.hardening_of(lab.name)
        if not (settings.weights or has_hardening or lab.selected):
            return {}
        weights = {}
        for test in all_tests(lab):
            is_switched_on = has_hardening or test.name in (lab.selected or ())
            if not test.counts and test.name in settings.weights:
                weights[test.name] = settings.weights[test.name]
            elif test.is_hardening and is_switched_on and test.name not in settings.left_out:
                weights[test.name] = hardening_points(test.function)
        return weights

    def hardening_of(self, lab: str) -> bool | None:
        """Return the value of `hardening` for a lab, or None if the course has not set it."""
        own = self.of(lab).hardening
        return self.hardening if own is None else own

    def total_points(self, lab: Lab) -> int:
        """Return the points that an assignment's tests are worth."""
        return sum(test.points for test in list_tests(self.as_scored(lab)))

    def require_points(self, lab: Lab) -> None:
        """Raise `SettingsError` if an assignment has no points to grade, as can happen in an upgrade."""
        if not self.total_points(lab):
            raise SettingsError(_describe_no_points(lab))

    def as_scored(self, lab: Lab) -> Lab:
        """Return an assignment with only the tests that count, their weights and its safety cap."""
        weights = tuple((dict(lab.weights) | self.of(lab.name).weights).items())
        left_out = tuple(self.of(lab.name).left_out)
        # A milestone's selection may also name optional tests that have no weight.
        names = [*included_tests(self, lab), *(lab.selected or ())]
        selected = tuple(name for name in dict.fromkeys(names) if name not in left_out)
        cap = self.policies().get(lab.assignment, PolicySettings()).cap()
        return replace(lab, selected=selected, weights=weights, left_out=left_out, safety_cap=cap)

    def of(self, lab: str) -> LabSettings:
        """Return one lab's settings, or the defaults."""
        return self.labs.get(lab, LabSettings())

    def grading_config(self, lab: Lab) -> GradingConfig:
        """Return a lab's grading options. The lab's settings override the course-wide ones.

        Raises:
            CourseError: If it is an own lab whose source has changed since it was added.
        """
        require_current(lab)
        overrides = self.of(lab.name)
        secret = overrides.secret_file or self.secret_file
        return GradingConfig(
            seeds=overrides.seeds or self.seeds,
            time_limit=overrides.time_limit or self.time_limit,
            sandbox=self.sandbox,
            unconfined=self.unconfined,
            minimize=self.smaller,
            secret_file=Path(self.folder, secret) if secret else None,
        )


def read_settings(file: Path, gradebook: Query | None = None) -> CourseSettings:
    """Read and validate a settings file, or raise `SettingsError`.

    `gradebook` has the due dates that were entered in nbgrader. By default, it is beside the file.
    """
    gradebook = gradebook or functools.partial(query_file, file.parent / DATABASE)
    try:
        with file.open("rb") as opened:
            data = tomllib.loads(decode_text(opened.read(_MAX_FILE_BYTES)))
        return parse_settings(floats_to_ints(data), str(file.absolute().parent), gradebook)
    except OSError as error:
        raise SettingsError(f"{file} cannot be read: {error.strerror}.") from None
    except NotText as error:
        raise SettingsError(f"{file}: {error}.") from None
    except (tomllib.TOMLDecodeError, RecursionError) as error:
        raise SettingsError(f"{file} is not TOML: {error}.") from None
    except SettingsError as error:
        raise SettingsError(f"{file}: {error}") from None


def parse_settings(
    data: dict[str, Any], folder: str, gradebook: Query = lambda statement: ()
) -> CourseSettings:
    """Validate parsed TOML and convert it to settings, or raise `SettingsError`."""
    labs = data.pop("labs", {})
    if not isinstance(labs, dict):
        raise SettingsError("labs: expected a table, [labs.NAME], for each lab.")
    if "folder" in data:
        raise SettingsError("folder: there is no such setting.")
    if data.get("gradescope_visibility", "hidden") not in get_args(Visibility):
        raise SettingsError(
            f"gradescope_visibility: expected one of {', '.join(get_args(Visibility))}."
        )
    if data.get("mode", "guided") not in MODES:
        raise SettingsError(f"mode: expected one of {', '.join(MODES)}.")
    check_penalty(data, "")
    check_cap(data, "")
    course: CourseSettings = _convert({**data, "folder": folder}, CourseSettings, "")
    with at_key("timezone"):
        zone = course.zone
    if course.sandbox not in (BEST, *SANDBOX_LEVELS):
        raise SettingsError(f"sandbox: expected one of {', '.join((BEST, *SANDBOX_LEVELS))}.")
    if course.sandbox == UNCONFINED and not course.unconfined:
        raise SettingsError(
            'sandbox: "none" runs submissions without any isolation. To allow that, also set '
            "unconfined = true."
        )
    register_added_labs(Path(folder))
    check_directories(folder, course.visible_tests, course.hidden_tests)
    check_instructor_tests(course)
    dated = add_due_dates(labs, bool(course.late_penalty), gradebook)
    by_lab = {name: _parse_lab_settings(name, table, course, zone) for name, table in labs.items()}
    unset = {name: LabSettings(safety_cap=course.safety_cap) for name in LABS if name not in by_lab}
    if course.exceptions:
        policies = CourseSettings(labs=by_lab | unset).policies()
        add_exceptions(Path(folder, course.exceptions), policies, zone)
    by_lab |= {name: settings for name, settings in unset.items() if settings != LabSettings()}
    course = msgspec.structs.replace(course, labs=by_lab)
    add_extensions({name: course.policies()[name] for name in dated}, gradebook)
    return course


def check_instructor_tests(course: CourseSettings) -> None:
    """Import the instructor's tests of every lab, and raise `SettingsError` if one is unusable."""
    # Weights would import the tests unchecked.
    unweighted = msgspec.structs.replace(course, labs={}, hardening=None)
    for lab in map(unweighted.assignment, LABS):
        if lab != LABS[lab.name]:
            check_own_tests(lab)


def _parse_lab_settings(
    name: str, table: Any, course: CourseSettings | None = None, zone: tzinfo | None = None
) -> LabSettings:
    _check_name(name, LABS, "labs", "lab")
    course, key = course or CourseSettings(), f"labs.{name}"
    lab, table = course.assignment(name), resolve_times(table, key, zone)
    own = {test.name for test in all_tests(lab)}
    if isinstance(table, dict) and isinstance(table.get("weights"), dict):
        for test, weight in table["weights"].items():
            _check_test(test, name, f"{key}.weights", own)
            _convert(weight, Weight, f"{key}.weights.{test}")
    milestones = {}
    if isinstance(table, dict) and isinstance(table.get("milestones"), dict):
        milestones, table = table["milestones"], table | {"milestones": {}}
    settings: LabSettings = _convert(table, LabSettings, key)
    if "safety_cap" not in table:
        settings = msgspec.structs.replace(settings, safety_cap=course.safety_cap)
    for test in settings.left_out:
        _check_test(test, name, f"{key}.left_out", own)
    settings = _rename_tests(name, settings)
    if both := [test for test in settings.left_out if test in settings.weights]:
        raise SettingsError(
            f"{key}: {both[0]} has a weight and is left out. Remove one of the two settings."
        )
    course = msgspec.structs.replace(course, labs={name: settings})
    lab = course.assignment(name)
    _check_policy(settings, course, key)
    parsed = {}
    for milestone, each in milestones.items():
        place = f"{key}.milestones.{milestone}"
        written = _parse_milestone(replace(lab, milestone=milestone), each, place, zone)
        inherited = {field: getattr(settings, field) for field in INHERITED if field not in each}
        parsed[milestone] = msgspec.structs.replace(written, **inherited)
        _check_policy(parsed[milestone], course, place)
    settings = msgspec.structs.replace(settings, milestones=parsed)
    course = msgspec.structs.replace(course, labs={name: settings})
    _warn_about_points(course, lab, [*settings.weights, *settings.left_out])
    for milestone, each in milestones.items():
        _warn_about_points(course, course.assignment(f"{name}-{milestone}"), each["tests"])
    return settings


def _parse_milestone(lab: Lab, table: Any, key: str, zone: tzinfo | None) -> MilestoneSettings:
    if not lab.milestone or assignment_named(lab.assignment) is None:
        raise SettingsError(f"{key}: a milestone's name has only a-z, digits, - and _.")
    settings: MilestoneSettings = _convert(resolve_times(table, key, zone), MilestoneSettings, key)
    tests = milestone_tests(lab, settings.tests, f"{key}.tests")
    return msgspec.structs.replace(settings, tests=tests)


def _warn_about_points(course: CourseSettings, lab: Lab, named: Collection[str]) -> None:
    """Log an assignment's total if it is 0, or if its settings name a moved or removed test."""
    changes = list(describe_removed(lab, named))
    moved = []
    if course.hardening_of(lab.name) is None:  # a course that sets it knows about hardening
        moved = list(describe_moved(course.as_scored(lab), named))
    if not (total := course.total_points(lab)):
        warn_once(" ".join([_describe_no_points(lab), *changes, *moved]))
    elif changes or moved:
        worth = f"{lab.assignment} is worth {counted(total, 'point')} at its next grading."
        warn_once(" ".join([worth, *changes, *moved]))


def _describe_no_points(lab: Lab) -> str:
    weights = f"set weights or hardening = true under [labs.{lab.name}]"
    remedy = f"add tests to the milestone, or {weights}" if lab.milestone else weights
    return (
        f"{lab.assignment} has no test with points, so it cannot be graded, but it keeps any stored "
        f"grades. To grade it, {remedy}."
    )


def _check_policy(policy: PolicySettings, course: CourseSettings, key: str) -> None:
    if policy.due and (policy.due.hour, policy.due.minute) == (11, 59):
        warn_once(f"{key}.due is at 11:59 in the morning. For 11:59 PM, write 23:59.")
    if policy.checkoff_weight and not (policy.checkoff_scores or course.checkoff_scores):
        raise SettingsError(f'{key}.checkoff_weight: also set checkoff_scores = "scores.csv".')
    if 0 < policy.checkoff_weight < 1:
        raise SettingsError(
            f"{key}.checkoff_weight: {policy.checkoff_weight:g} is less than 1%. Expected a "
            f"percentage, such as {policy.checkoff_weight * 100:g} for {policy.checkoff_weight * 100:g}%."
        )


def _rename_tests(lab: str, settings: LabSettings) -> LabSettings:
    """Return the settings with the tests' current names, and log a warning for each former name."""
    renames = resolve_renames(lab, [*settings.weights, *settings.left_out])
    for warning in describe_renames(lab, renames):
        warn_once(warning)
    names = {test: renames.get(test, test) for test in [*settings.weights, *settings.left_out]}
    weights = {
        current: settings.weights[test]
        for test, current in names.items()
        if current and test in settings.weights
    }
    left_out = [current for test in settings.left_out if (current := names[test])]
    return msgspec.structs.replace(settings, weights=weights, left_out=left_out)


@functools.cache
def warn_once(remark: str) -> None:
    """Log a warning only once, because nbgrader reads the settings several times."""
    logging.getLogger(__name__).warning("course.toml: %s", remark)


def _convert(data: Any, kind: Any, key: str) -> Any:
    """Convert data to a type, or raise `SettingsError` with the key of the invalid value."""
    try:
        return msgspec.convert(data, kind)
    except msgspec.ValidationError as error:
        message, _, path = str(error).partition(" - at `$")
        location = (key + path.rstrip("`")).lstrip(".") or key
        unknown = re.search(r"unknown field `(.*)`", message)
        if unknown:
            unknown_key = ".".join(filter(None, [location, unknown[1]]))
            raise SettingsError(f"{unknown_key}: there is no such setting.") from None
        raise SettingsError(f"{location}: {_reword_for_toml(message)}.") from None


def _reword_for_toml(message: str) -> str:
    """Replace the type names in a msgspec error message with terms that a TOML author knows."""
    message = message[:1].lower() + message[1:].replace(" | null", "")
    return re.sub(r"`(\w+)`", lambda match: _TOML_TYPE_NAMES.get(match[1], match[1]), message)


def _check_test(test: str, lab: str, key: str, added: Collection[str] = ()) -> None:
    """Raise `SettingsError` unless `test` is in `added`, or a current or former test of the lab."""
    if test not in RENAMED_TESTS.get(lab, {}):
        known = sorted({*added, *(t.name for t in list_tests(LABS[lab]))})
        _check_name(test, known, key, "test", listing_command(LABS[lab]))


def included_tests(settings: CourseSettings, lab: Lab) -> list[str]:
    """Return the names of the tests that are scored, in suite order."""
    excluded = settings.of(lab.name).left_out
    return [test.name for test in list_tests(lab) if test.name not in excluded]


def apply_weights(settings: CourseSettings, grade: Grade) -> Grade:
    """Return the grade with the course's weights applied and its excluded tests removed."""
    labs = [_apply_lab_weights(settings.of(lab.lab), lab) for lab in grade.labs]
    return msgspec.structs.replace(grade, labs=labs)


def _apply_lab_weights(settings: LabSettings, lab: LabVerdict) -> LabVerdict:
    left_out = {*settings.left_out}
    tests = [test for test in lab.tests if test.name not in left_out]
    optional = [t for t in lab.optional if left_out.isdisjoint((t.name, original_name(t.name)))]
    return score(lab.lab, tests, settings.weights, optional)


class LoadedSettings(NamedTuple):
    """The settings in effect, and a message for the user that names their source."""

    settings: CourseSettings
    message: str


def reject_misnamed_settings(folder: Path) -> None:
    """Raise `SettingsError` if a directory without `course.toml` has a file with nearly that name."""
    for file in sorted(folder.glob("[Cc]*")):
        if _NEAR_NAME.fullmatch(file.name):
            raise SettingsError(
                f"{display_path(file)} has no effect, because the settings must be in {_FILE_NAME}. "
                "Rename it, or move it to another directory to use the default settings."
            )


def find_settings(
    named: Path | None, folders: Sequence[Path], gradebook: Query | None = None
) -> LoadedSettings:
    """Load the file `named`, or else the first `course.toml` in `folders`, or else the defaults.

    When grading a class, list the parent of the submissions directory first, because nbgrader reads
    its settings from there too.

    Raises:
        SettingsError: If the file is unreadable or invalid.
    """
    if named is not None:
        return LoadedSettings(read_settings(named, gradebook), f"Using the settings in {named}.")
    files = [
        display_path(directory / _FILE_NAME)
        for directory in folders
        if os.path.lexists(directory / _FILE_NAME)  # a broken link is an error
    ]
    if not files:
        for directory in folders:
            reject_misnamed_settings(directory)
        register_added_labs(*reversed(folders))
        return LoadedSettings(
            CourseSettings(), f"There is no {_FILE_NAME}, so the default settings and points apply."
        )
    message = f"Using the settings in {files[0]}."
    settings = read_settings(files[0], gradebook)
    others = [file for file in files[1:] if not (file.exists() and file.samefile(files[0]))]
    message += "".join(
        f" {other} was ignored because it is farther from the submissions." for other in others
    )
    return LoadedSettings(settings, message)
