"""A student chooses guided or design mode, and a course sets the default or omits the approaches."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.catalog import LABS
from autograder.base.steps import Step, steps_of
from autograder.cli.next.screens import Screens
from autograder.course.distribution import export, manifest, update
from autograder.grading.handout_rules import rules_in

WORK = Path("work")
NOTEBOOK = WORK / "labs/lock/lock.ipynb"
NOTE = {"cell_type": "markdown", "id": "mine", "metadata": {}, "source": ["My ünïcode notes"]}


@pytest.fixture(autouse=True)
def _in_an_empty_directory(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere


def run(*arguments: str | Path, code: int = 0) -> str:
    result = CliRunner().invoke(autograder, [*map(str, arguments)], catch_exceptions=False)
    assert result.exit_code == code, result.output
    return " ".join(result.output.split())


def start(*options: str) -> str:
    return run("start", WORK, "--lab", "lock", *options)


def mode_of(notebook: Path = NOTEBOOK) -> str:
    """Return the mode on which a notebook, its hints and `autograder next` agree, or else "none"."""
    titles = {"guided": "<summary>Approach<", "design": "<summary>Hint: the approach<"}
    texts = [file.read_text("utf-8") for file in (notebook, notebook.with_name("HINTS.md"))]
    [modes] = {tuple(mode for mode in titles if titles[mode] in text) for text in texts}
    [mode] = modes or ["none"]
    task = run("next", notebook.parent, "--task")
    assert ("Approach:" in task, "is the approach" in task) == (mode == "guided", mode == "design")
    return mode


def work_in_the_notebook() -> dict:
    notebook = json.loads(NOTEBOOK.read_bytes())
    cell = next(cell for cell in notebook["cells"] if cell["id"].startswith("file-"))
    cell["source"].insert(1, "# my work\n")
    cell["outputs"] = [{"output_type": "stream", "name": "stdout", "text": ["Saved"]}]
    next(c for c in notebook["cells"] if c["id"] == "hints-1")["source"].insert(0, "Mine\n")
    notebook["cells"].insert(3, NOTE)
    NOTEBOOK.write_text(json.dumps(notebook))
    return notebook


@pytest.mark.parametrize(("mode", "other"), [("guided", "design"), ("design", "guided")])
def test_choice_is_kept_by_updates_and_can_be_changed(mode: str, other: str) -> None:
    assert f"update --mode {other}" in start("--mode", mode)
    assert run("update", WORK, "--lab", "lock").startswith(f"{WORK.resolve()} is up to date")
    assert mode_of() == mode
    assert "would switch 3 files" in run("update", WORK, "--mode", other, "--dry-run")
    assert mode_of() == mode
    assert f"Switched to the mode {other}" in run("update", WORK, "--mode", other)
    assert not (WORK / "labs/kv/kv.ipynb").exists()
    run("update", WORK, "--lab", "kv")
    assert mode_of() == mode_of(WORK / "labs/kv/kv.ipynb") == other


def test_switching_keeps_all_work_in_the_same_notebook() -> None:
    start()
    notebook = work_in_the_notebook()
    run("update", WORK, "--mode", "design")
    assert mode_of() == "design"
    run("update", WORK, "--mode", "guided")
    assert json.loads(NOTEBOOK.read_bytes()) == notebook
    assert not list(WORK.rglob("*.new*"))


def test_new_version_of_a_used_notebook_has_the_mode(monkeypatch: pytest.MonkeyPatch) -> None:
    start()
    work_in_the_notebook()
    old = export.workspace_contents([LABS["lock"]])
    new = {path: data.replace(b"Step 1", b"Stage 1") for path, data in old.items()}
    monkeypatch.setattr(update, "workspace_contents", lambda labs: new)
    run("update", WORK, "--mode", "design")
    copy = NOTEBOOK.with_name("lock.new.ipynb")
    assert mode_of() == mode_of(copy) == "design"
    assert "# my work" in copy.read_text("utf-8")
    assert list(WORK.rglob("*.new*")) == [copy]


def test_students_choice_overrides_the_courses_default() -> None:
    Path("design.toml").write_text('mode = "design"')
    start("--course", "design.toml")
    run("update", WORK, "--lab", "lock")
    assert mode_of() == "design"
    run("update", WORK, "--mode", "guided")
    run("update", WORK, "--lab", "lock", "--course", "design.toml")
    assert mode_of() == "guided"


def test_handout_switches_itself(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("design.toml").write_text('mode = "design"')
    run("handout", WORK, "--lab", "lock", "--course", "design.toml")
    assert mode_of() == "design"
    for module in (update, manifest):
        monkeypatch.setattr(module, "REPOSITORY", WORK.resolve())
    run("update", WORK, "--mode", "guided")
    assert mode_of() == "guided"
    assert manifest.read_manifest(WORK).mode == "guided"
    assert "has no newer files" in run("update", WORK, code=2)


def test_notebook_outside_a_course_directory_is_switched_by_name() -> None:
    start()
    directory = NOTEBOOK.parent.rename("lock")  # as nbgrader delivers it
    assert "name a lab's notebook" in run("update", directory, "--mode", "design", code=2)
    run("update", directory / "lock.ipynb", "--mode", "design")
    assert mode_of(directory / "lock.ipynb") == "design"
    Path("other.ipynb").write_text("{}")
    assert "has no approaches" in run("update", "other.ipynb", "--mode", "design", code=2)


@pytest.mark.parametrize("command", ["start", "handout"])
def test_course_can_leave_out_the_approaches(command: str) -> None:
    Path("goals.toml").write_text("approaches = false")
    assert "--mode" not in run(command, WORK, "--lab", "lock", "--course", "goals.toml")
    assert "the mode changes nothing" in run("update", WORK, "--mode", "guided")
    assert mode_of() == "none"
    assert "--mode" not in (WORK / "README.md").read_text("utf-8")
    everything = b"".join(path.read_bytes() for path in WORK.rglob("*") if path.is_file())
    approaches = [
        json.dumps(step.approach)[1:50] for step in steps_of(LABS["lock"]) if step.approach
    ]
    assert approaches
    assert [text for text in approaches if text.encode() in everything] == []


def test_task_has_only_the_steps_clauses_and_names_the_others() -> None:
    start()
    step, task = steps_of(LABS["lock"])[0], run("next", NOTEBOOK.parent, "--task")
    rules = rules_in(NOTEBOOK.with_name("README.md").read_text("utf-8"))
    labels = {*step.rules, *step.included}
    assert labels > {*step.rules}  # the page also shows a permission, which no test cites
    assert all(label in task for label in labels)
    titles = [title for rule in rules if rule.label in labels for title in rule.clauses]
    assert [title for title in titles if f"• {title}." in task] == [*step.clauses]
    others = "; ".join(re.findall(r"Other special cases, in \S+README.md: (.*?)\.", task)).split(
        "; "
    )
    assert others == [title for title in titles if title not in step.clauses]


def test_cut_screen_mentions_the_approach() -> None:
    start()
    screens = Screens(WORK / "labs", "next", 80)
    step = Step("1", "Step 1", text="Goal.\n\n" * 5, approach="Loop.\n\n" * 5)
    assert screens._task(LABS["lock"], step, 4)[-1].endswith("the rest, with the approach.")
    assert screens._task(LABS["lock"], step, 8)[-1].endswith("prints the rest.")


def test_unknown_mode_in_the_settings_is_rejected() -> None:
    Path("course.toml").write_text('mode = "hard"')
    assert "mode: expected one of guided, design" in run("start", WORK, code=2)


def test_manifest_from_before_the_modes_means_guided() -> None:
    start()
    file = WORK / manifest.MANIFEST_FILE
    stored = json.loads(file.read_bytes())
    file.write_text(json.dumps({key: stored[key] for key in ("version", "files", "outlines")}))
    assert "is up to date" in run("update", WORK, "--lab", "lock")
    assert mode_of() == "guided"
