"""The tutorial on own labs, followed with the package from a wheel, and then a student's work on it."""

import re
import shlex
import shutil

import nbformat
import pytest

from tests.course import guide
from tests.course.clone import PRELOAD, Clone
from tests.course.fork_server import run_python
from tests.course.journeys.test_installed import site
from tests.course.nbgrader.courses import scores
from tests.course.sample_class import cell
from tests.helpers import write_root
from tests.recordings import unpacked

__all__ = ["site"]  # a fixture
pytestmark = pytest.mark.slow
VARYING = re.compile(r"(?<=passed) in \d.*|^autograder \d.*\n", re.MULTILINE)


@pytest.mark.snapshot
def test_the_tutorial(site, tmp_path, monkeypatch, request):
    write_root(tmp_path, {"cs451/nbgrader_config.py": ""})
    variables = {"PYTHONPATH": str(site), "COLUMNS": "80", "HOME": str(tmp_path)}
    course, run_in_shell = Clone(tmp_path / "cs451", variables), guide._run
    assert str(site) in course.run("-c", "import autograder; print(autograder.__file__)")

    def run(command, directory):
        words = shlex.split(command)
        if words[0] not in ("autograder", "nbgrader", "pytest"):
            return run_in_shell(command, directory)
        done = run_python(PRELOAD, ["-m", *words], directory, course.environment, merge_output=True)
        done.stdout = VARYING.sub("", done.stdout)
        return done

    monkeypatch.setattr(guide, "_run", run)
    results = guide.follow("instructors_own_lab", course.folder, request.config)

    assert [r.args for r in results if r.returncode] == ["autograder grade wrong --lab ./election"]
    assert scores(course) == {("election", "ada"): "100.0", ("election", "bob"): "30.0"}
    feedback = (course.folder / "feedback/bob/election/election.html").read_text()
    assert all(each in feedback for each in ("30 of 100 points", "Agreement", "Diagram of test_"))
    assert feedback.count('title="Debugger for test_') == 1
    [diagram] = course.folder.glob("autograded/**/*test_partitions*.svg")
    assert re.search(r"sender=n\d, one of", diagram.read_text())  # a repeated message that arrives
    for file in (*course.folder.glob("release/**/*.*"), *course.folder.glob("feedback/bob/**/*.*")):
        assert not re.search(r"now - at|cluster\.restart", unpacked(file.read_text())), file

    home = shutil.copytree(course.folder / "release/election", tmp_path / "cyd/election")
    notebook = nbformat.read(home / "election.ipynb", 4)
    solution = (course.folder / "election/elector.py").read_text()
    cell(notebook, "file-elector").source = f"%%labfile elector.py\n{solution}"
    nbformat.write(notebook, home / "election.ipynb")
    shutil.copytree(home, course.folder / "submitted/cyd/election")
    assert "Success!" in Clone(home, variables).run("-m", "nbgrader", "validate", "election.ipynb")

    shutil.rmtree(course.folder / "election/hidden")
    assert "has changed since" in course.run("-m", "nbgrader", "autograde", "election", code=1)
    course.run("-m", "autograder", "add-lab", "./election")
    course.steps(["autograde", "election"], ["export"])
    assert sorted(scores(course).values()) == ["30.0", "80.0", "80.0"]

    shutil.rmtree(course.folder / "added-labs")
    refusal = course.run("-m", "nbgrader", "autograde", "election", code=1)
    assert "added-labs/election is missing" in refusal
