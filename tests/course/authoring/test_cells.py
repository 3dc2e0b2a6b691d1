"""Changes to an own lab's list of test files, each of which is a cell in nbgrader's gradebook."""

import pytest

from tests.course.clone import Clone
from tests.course.nbgrader.courses import scores
from tests.helpers import write_root

pytestmark = pytest.mark.slow
ADD = "-m", "autograder", "add-lab", "./vote"
EXTRA = "from autograder.testing import points\n@points(5)\nasync def test_more(cluster): pass"


@pytest.mark.nightly
def test_each_refusal_names_a_remedy_that_works(course):
    solution = (course / "vote/elector.py").read_text()
    files = {"vote/test_more.py": EXTRA, "submitted/ada/vote/elector.py": solution}
    write_root(course, files | {"nbgrader_config.py": ""})
    clone = Clone(course)

    def nbgrader(command, code=0):
        return clone.run("-m", "nbgrader", *command.split(), code=code)

    def regrade():
        nbgrader("generate_assignment vote --force")
        clone.steps(["autograde", "vote"], ["export"])
        return scores(clone)["vote", "ada"]

    clone.run(*ADD)
    nbgrader("generate_assignment vote --force")
    (course / "vote/test_more.py").unlink()
    clone.run(*ADD)
    assert "generate_assignment vote --force" in nbgrader("autograde vote", code=1)
    assert regrade() == "100.0"

    write_root(course, files)
    nbgrader(clone.run(*ADD, code=2).partition("first: nbgrader ")[2])
    clone.run(*ADD)
    assert regrade() == "105.0"
