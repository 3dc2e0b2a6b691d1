"""Creation of the Gradescope zip, which holds the autograder and the two scripts that run it."""

from __future__ import annotations

import zipfile
from collections.abc import Iterator
from pathlib import Path

import msgspec

from autograder.base.atomic_files import atomic_write
from autograder.base.catalog import Lab
from autograder.base.own_labs import ADDED_DIR, HIDDEN_DIR, released_files
from autograder.cluster.runner.secret import course_secret
from autograder.course.distribution.export import exported_bytes, exported_files, require_unsolved
from autograder.course.gradescope.policy import gather_facts
from autograder.course.gradescope.results import PLAN, SECRET, Plan
from autograder.course.settings.course_toml import CourseSettings
from autograder.grading.instructor_tests import read_sources

_TIMESTAMP = (1980, 1, 1, 0, 0, 0)  # the earliest valid date; fixed, so that zips are reproducible
_EXECUTABLE, _REGULAR, _PRIVATE = 0o100755, 0o100644, 0o100600

_VISIBLE, _HIDDEN = "visible_tests", "hidden_tests"  # the instructor's tests in the zip

_SETUP = """\
#!/usr/bin/env bash
# Gradescope runs this once, when it builds the image. It installs Python if needed, and the libraries.
set -euo pipefail
home=${AUTOGRADER_HOME:-/autograder}
cd "$home/source"

supported() {
    "$1" -c 'import ensurepip, sys; v = sys.version_info
sys.exit(not (v >= (3, 11) and v.releaselevel == "final"))' 2>/dev/null
}

python=
for candidate in python3 python3.13 python3.12 python3.11 python3.{14..30}; do
    if supported "$candidate"; then python=$candidate; break; fi
done

# Ubuntu 22.04 has Python 3.10, and 3.11 only as a release candidate, so uv downloads a release. It goes
# into $home because sandboxed nodes cannot read root's home directory.
if [ -z "$python" ]; then
    if ! python3 -m pip --version >/dev/null 2>&1; then
        apt-get update
        apt-get install -y python3-pip
    fi
    python3 -m pip install --target "$home/uv" uv==0.13.15
    export UV_PYTHON_INSTALL_DIR=$home/python
    "$home/uv/bin/uv" python install --no-bin 3.12
    python=$("$home/uv/bin/uv" python find --no-project --managed-python 3.12)
fi
"$python" -m venv "$home/venv"
"$home/venv/bin/pip" install --constraint requirements.txt setuptools tzdata
"$home/venv/bin/pip" install --constraint requirements.txt --no-build-isolation -e .
chmod 600 secret
chmod 600 plan.json
if [ -d hidden_tests ]; then chmod 700 hidden_tests; fi
if [ -d added-labs ]; then chmod 700 added-labs; fi
"""

_RUN = """\
#!/usr/bin/env bash
# Gradescope runs this for each submission; it writes results/results.json.
set -euo pipefail
home=${AUTOGRADER_HOME:-/autograder}
cd "$home/source"
exec "${AUTOGRADER_PYTHON:-$home/venv/bin/python}" -m autograder.course.gradescope "$home"
"""

_README = (
    "The Gradescope autograder for one lab. It contains the course secret, so do not share it.\n"
)


def write_zip(lab: Lab, settings: CourseSettings, file: Path) -> None:
    """Write the zip, which contains the course secret, atomically.

    Raises:
        CourseError: If the secret is unreadable or the stubs in `labs/` were modified.
    """
    require_unsolved()  # a missing file is graded as its stub
    config = settings.grading_config(lab)
    config.check_secret()
    secret = course_secret(config.environment())
    entries = list(_zip_entries(_build_plan(lab, settings), secret))
    entries += [(name, _PRIVATE, data) for name, data in _own_tests(lab).items()]
    with (
        atomic_write(file, 0o600, durable=False) as opened,
        zipfile.ZipFile(opened, "w", zipfile.ZIP_STORED) as archive,
    ):
        for name, mode, data in sorted(entries):
            info = zipfile.ZipInfo(name, _TIMESTAMP)
            info.external_attr = mode << 16
            info.create_system = 3  # Unix, so that the file modes apply
            archive.writestr(info, data)


def _own_tests(lab: Lab) -> dict[str, bytes]:
    """Return the files of the instructor's tests and own lab, by their paths in the zip."""
    added = f"{ADDED_DIR}/{lab.name}"
    hidden = f"{added}/{HIDDEN_DIR}" if lab.directory else f"{_HIDDEN}/{lab.name}"
    directories = {
        f"{_VISIBLE}/{lab.name}": read_sources(lab.visible_tests),
        hidden: read_sources(lab.hidden_tests),
        added: released_files(lab),
    }
    return {
        f"{top}/{name}": data for top, files in directories.items() for name, data in files.items()
    }


def _build_plan(lab: Lab, settings: CourseSettings) -> Plan:
    """Reduce the settings to one lab, and point them to the copy of the secret in the zip."""
    selected = {
        name: lab_settings
        for name, lab_settings in settings.labs.items()
        if name == lab.name or settings.grace_hours_per_term  # those depend on earlier labs
    }
    labs = {
        name: msgspec.structs.replace(lab_settings, secret_file=None)
        for name, lab_settings in selected.items()
    }
    reduced = msgspec.structs.replace(
        settings,
        secret_file=SECRET,
        folder=".",
        labs=labs,
        visible_tests=_VISIBLE,
        hidden_tests=_HIDDEN,
    )
    return Plan(
        lab.assignment, reduced, gather_facts(settings, lab.assignment), list(_own_tests(lab))
    )


def _zip_entries(plan: Plan, secret: str) -> Iterator[tuple[str, int, bytes]]:
    """Yield the name, mode and contents of each file in the zip."""
    for path in exported_files():
        yield path.as_posix(), _REGULAR, exported_bytes(path)
    yield "README.md", _REGULAR, _README.encode()
    yield "setup.sh", _EXECUTABLE, _SETUP.encode()
    yield "run_autograder", _EXECUTABLE, _RUN.encode()
    yield PLAN, _REGULAR, msgspec.json.format(msgspec.json.encode(plan)) + b"\n"
    yield SECRET, _PRIVATE, f"{secret}\n".encode()
