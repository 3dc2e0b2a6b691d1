"""A model of a student who edits the lock lab in notebooks and in an editor, in any order.

Every edit adds a line with a new number. The line may disappear only after the student has replaced it
in a place that held it. This runs as a script, because IPython's shell takes over its process.
"""

import json
import os
import re
import shutil
import tempfile
from pathlib import Path
from unittest.mock import patch

from hypothesis import HealthCheck, settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    invariant,
    precondition,
    rule,
    run_state_machine_as_test,
)
from IPython.core.interactiveshell import InteractiveShell
from IPython.utils.capture import capture_output
from traitlets.config import Config

from autograder.base.catalog import GIVEN, LABS
from autograder.course.distribution import update
from autograder.course.submission_files import collect
from autograder.grading.notebook import file_sync
from tests.course.distribution.test_old_handouts import HANDOUTS

LAB, FILE, SETUP = LABS["lock"], Path("lock.py"), "%load_ext autograder.notebook"
CURRENT = {name: (GIVEN / "lock" / name).read_bytes() for name in ("lock.py", "lock.ipynb")}
NAMES = st.sampled_from(["lock.ipynb", "lock-Copy1.ipynb", "lock-Copy2.ipynb", "a.ipynb"])
SHELL = InteractiveShell.instance(config=Config({"HistoryManager": {"enabled": False}}))
SHELL.find_cell_magic("writefile")  # IPython loads its own magics on demand
SHELL.find_line_magic("load_ext")
MAGICS = {kind: dict(table) for kind, table in SHELL.magics_manager.magics.items()}


def restart_kernel():
    for kind, table in SHELL.magics_manager.magics.items():
        table.clear()
        table.update(MAGICS[kind])
    SHELL.extension_manager.loaded.clear()
    SHELL.events.callbacks["pre_run_cell"].clear()


def execute(source):
    """Run a cell, and return the name of its error, if it has one."""
    SHELL.rl_next_input = None
    with capture_output():
        error = SHELL.run_cell(source).error_in_exec
    assert error is None or type(error).__name__ in ("UsageError", "FileConflict"), repr(error)
    return error and type(error).__name__


def file_cell(notebook):
    return next(cell for cell in notebook["cells"] if cell["id"] == "file-lock")


def saved_cell(name):
    return "".join(file_cell(json.loads(Path(name).read_bytes()))["source"])


def edits_in(text):
    return set(re.findall(r"# edit \d+;", text))


def contents():
    return {path: path.read_bytes() for path in Path().rglob("*") if path.is_file()}


class Student(RuleBasedStateMachine):
    @initialize(
        released=st.booleans(), places=st.sampled_from(["cell file"] * 4 + ["cell", "file"])
    )
    def start(self, released, places):
        self.home = Path(tempfile.mkdtemp())
        for name in ("lock", "node"):
            (self.home / "labs" / name).mkdir(parents=True)
        os.chdir(self.home / "labs/lock")
        for name in CURRENT:
            Path(name).write_bytes((HANDOUTS["ca305d57", "lock"] if released else CURRENT)[name])
        self.places, self.count, self.edits = places, 0, set()
        self.open_cells, self.name = {}, "lock.ipynb"  # the text on the screen, by notebook
        self.restart(run_setup=True)

    def teardown(self):
        os.chdir("/")
        if hasattr(self, "home"):
            shutil.rmtree(self.home)

    @property
    def cell(self):
        return self.open_cells.setdefault(self.name, saved_cell(self.name))

    def edited(self, text, replace):
        if replace:
            self.edits -= edits_in(text)
            text = re.sub(r"\n# edit \d+;", "", text)
        self.count += 1
        self.edits.add(line := f"# edit {self.count};")
        return f"{text.rstrip()}\n    \n{line}\n"  # automatic indentation leaves such a line

    @precondition(lambda self: "cell" in self.places)
    @rule(replace=st.booleans(), run=st.booleans())
    def edit_cell(self, replace, run):
        self.open_cells[self.name] = self.edited(self.cell, replace)
        if run:
            self.run_cell(keep=None)

    @precondition(lambda self: "file" in self.places)
    @rule(replace=st.booleans(), time=st.sampled_from([0, 2**31]))
    def edit_file(self, replace, time):
        FILE.write_text(self.edited(FILE.read_text(), replace))
        os.utime(FILE, (time, time))

    @rule(run_setup=st.booleans())
    def restart(self, run_setup):
        restart_kernel()
        # Before a released notebook's setup cell, none of our code runs that could protect a file.
        if run_setup or self.cell.startswith("%%writefile"):
            self.run_setup()

    @rule()
    def run_setup(self):
        assert execute(SETUP) is None

    @rule(keep=st.sampled_from([None, "cell", "file"]))
    def run_cell(self, keep):
        before, text = edits_in(FILE.read_text()), edits_in(self.cell)
        error = execute(self.cell)
        self.open_cells[self.name] = SHELL.rl_next_input or self.cell
        if error:
            assert edits_in(FILE.read_text()) == before
        elif text:
            assert edits_in(FILE.read_text()) == edits_in(self.cell)
        if error == "FileConflict":
            assert self.places == "cell file" or (self.places == "cell" and not text)
            if keep:
                assert execute(f"%keep {keep} lock.py") is None
                self.run_cell(keep=None)
                assert edits_in(FILE.read_text()) == (text if keep == "cell" else before)
                assert edits_in(FILE.read_text()) == edits_in(self.cell)

    @rule()
    def save(self):
        notebook = json.loads(Path(self.name).read_bytes())
        file_cell(notebook)["source"] = self.cell
        Path(self.name).write_text(json.dumps(notebook))
        if FILE.read_text().split() == self.cell.partition("\n")[2].split():
            assert f"in {self.name}" not in "".join(file_sync.sync_warnings(Path.cwd(), LAB))

    @rule(name=NAMES, copy=st.booleans())
    def rename_or_copy(self, name, copy):
        if not Path(name).exists():
            shutil.copy(self.name, name)
            if not copy:
                self.open_cells[name] = self.cell
                del self.open_cells[self.name]
                os.remove(self.name)
                self.name = name

    @rule(number=st.integers(0, 4), run_setup=st.booleans())
    def switch_notebook(self, number, run_setup):
        names = sorted(map(str, Path().glob("*.ipynb")))
        self.name = names[number % len(names)]
        self.restart(run_setup)

    @rule()
    def validate(self):
        before = contents()
        with patch.dict(os.environ, NBGRADER_VALIDATING="1"):
            self.restart(run_setup=True)
            assert execute(saved_cell(self.name)) is None
        assert contents() == before, "Validate changed a file"
        self.restart(run_setup=True)

    @rule()
    def update(self):
        files = {Path("labs/lock", name): data for name, data in CURRENT.items()}
        graded = self.collected()
        with patch.object(update, "workspace_contents", lambda labs: files):
            update.plan_update(self.home, []).apply()
        assert self.collected() == graded

    def collected(self):
        return edits_in(collect(Path.cwd(), LAB).files["lock/lock.py"].decode())

    @invariant()
    def no_text_is_lost(self):
        # JupyterLab lists neither hidden files nor names that end in a tilde.
        listed = [path.read_text() for path in Path().glob("[!.]*[!~]") if path.is_file()]
        lost = self.edits - edits_in("".join([*listed, *self.open_cells.values()]))
        assert not lost, f"lost {lost}"

    @invariant()
    def checks_and_collection_agree(self):
        with file_sync.counted_files(self.home / "labs") as root:
            assert edits_in((root / "lock/lock.py").read_text()) == self.collected()
        assert len([*file_sync.sync_warnings(Path.cwd(), LAB, cells_count=True)]) <= (
            self.places != "file"
        )


if __name__ == "__main__":
    seeded = settings(
        max_examples=int(os.environ.get("EXAMPLES", "40")),
        stateful_step_count=25,
        derandomize=True,
        database=None,
        deadline=None,
        suppress_health_check=list(HealthCheck),
    )
    run_state_machine_as_test(Student, settings=seeded)
