"""nbgrader runs no student code and changes no grade if the configuration cannot be loaded."""

import shutil

import nbformat
import pytest

from autograder.base.catalog import REPOSITORY
from tests.course.clone import Clone
from tests.course.nbgrader.courses import QUICK, append, join, open_page
from tests.helpers import write_root

CONFIG = "nbgrader_config.py"
EXCEL_DATE = {
    "course.toml": f'timezone = "UTC"\nexceptions = "exceptions.csv"\n{QUICK}due = 2026-11-02',
    "exceptions.csv": "student,lab,extension\nada,lock,11/6/2026\n",
}
# The statements of the released files, whose import differs in 6d18388 and dedae34.
RELEASED = """from pathlib import Path
from autograder.{} import configure
configure(get_config(), Path(__file__).resolve().parent)
"""
NO_PACKAGE = "sys.modules['autograder'] = None"
NO_LIBRARY = "sys.modules['msgspec'] = None"


@pytest.fixture(scope="module")
def original(tmp_path_factory):
    course = join(tmp_path_factory.mktemp("course"))
    course.steps(["generate_assignment", "lock"])
    notebook = nbformat.read(course.folder / "release/lock/lock.ipynb", 4)
    notebook.cells = [
        nbformat.v4.new_code_cell("import pathlib; (pathlib.Path.home() / 'ran').touch()")
    ]
    write_root(course.folder, {"submitted/ada/lock/lock.ipynb": nbformat.writes(notebook)})
    return course.folder


@pytest.fixture
def course(original, tmp_path):
    return Clone(shutil.copytree(original, tmp_path / "course"))


def autograde(course, damage=""):
    """Run the command in an installation with some damage, and check that it fails without a kernel."""
    program = f"import sys, nbgrader.apps.nbgraderapp as app, nbgrader\n{damage}\napp.main()"
    log = course.run("-c", program, "autograde", "lock", code=1)
    assert not (course.home / "ran").exists()
    return log


def refusal(course, damage=""):
    before = (course.folder / "gradebook.db").read_bytes()
    log = autograde(course, damage)
    assert (course.folder / "gradebook.db").read_bytes() == before
    assert not list(course.folder.glob("autograded/*"))
    return log.splitlines()


def use_config(course, text):
    (course.folder / "nbgrader_config.json").unlink()
    (course.folder / CONFIG).write_text(text)


def test_invalid_settings_stop_every_command(course):
    write_root(course.folder, EXCEL_DATE)
    [message] = refusal(course)
    assert "exceptions.csv" in message
    assert "11/6/2026" in message
    commands = (
        "generate_assignment",
        "release_assignment",
        "collect",
        "generate_feedback",
        "export",
    )
    log = course.steps(*(["refused", name, "lock"] for name in commands))
    assert log.splitlines() == [f"REFUSED {message}"] * len(commands)


@pytest.mark.parametrize(
    ("damage", "cause"),
    [
        (NO_PACKAGE, "needs the package distributed-systems-course"),
        (NO_LIBRARY, "msgspec"),
        ("nbgrader.__version__ = '0.10.0a1'", "do not work with nbgrader 0.10.0a1"),
        ("del nbgrader.apps.api.Autograde", "nbgrader.apps.api.Autograde"),
    ],
)
def test_a_damaged_installation_is_named(course, damage, cause):
    [message] = refusal(course, damage)
    assert cause in message


def test_an_error_in_the_instructors_own_lines_is_named(course):
    append(course.folder / CONFIG, "import campus_plugins")
    [message] = refusal(course)
    lines = len((course.folder / CONFIG).read_text().splitlines())
    assert f"{CONFIG}, line {lines}: ModuleNotFoundError" in message


@pytest.mark.parametrize(("text", "cause"), [("c.x = (", "SyntaxError"), ("", "no longer enables")])
def test_a_file_that_never_reaches_our_block_is_named(course, text, cause):
    (course.folder / CONFIG).write_text(text)
    assert cause in refusal(course)[-1]


@pytest.mark.parametrize(
    ("config", "damage", "cause"),
    [
        (RELEASED.format("course.nbgrader.config"), "", "11/6/2026"),
        (RELEASED.format("nbgrading.settings"), NO_LIBRARY, "msgspec"),
        ((REPOSITORY / CONFIG).read_text(), NO_PACKAGE, "needs the package"),
    ],
    ids=["2e497e52", "6d18388", "clone"],
)
def test_files_that_call_configure_stop_too(course, config, damage, cause):
    use_config(course, config)
    write_root(course.folder, EXCEL_DATE)
    [message] = refusal(course, damage)
    assert cause in message


def test_no_kernel_starts_even_without_any_of_our_code(course):
    use_config(course, RELEASED.format("course.nbgrader.config"))
    assert "No such kernel named this-lab-is-graded-only-if" in autograde(course, NO_PACKAGE)


def test_a_lab_is_never_taken_for_homework(course):
    shutil.copytree(course.folder / "source/lock", course.folder / "source/week2")
    log = course.steps(
        ["autograde", "*"],
        ["grades", "all.json"],
        ["refused", "generate_assignment", "week2"],
        ["refused", "generate_assignment", "lock/", "--force", "--Labs.require_unconfined=True"],
        ["write", "source/lock/Copy.ipynb", (course.folder / "source/lock/lock.ipynb").read_text()],
        ["refused", "autograde", "lock"],
        ["write", "source/lock/Copy.ipynb", "{"],
        ["write", "source/lock/lock.ipynb", "{"],
        ["refused", "autograde", "lock", "--force"],
    )
    assert course.grades("all.json")["ada"]["score"] == 0
    assert "works only in an assignment with the lab's name" in log
    assert "would count twice" in log
    assert "has no readable notebook of the lab" in log
    assert not (course.home / "ran").exists()


@pytest.mark.nightly
def test_the_formgrader_shows_the_message_until_it_is_corrected(course, browser):
    write_root(
        course.folder, EXCEL_DATE | {"other/nbgrader_config.py": "", "other/source/ps9/a": ""}
    )
    [message] = refusal(course)
    with course.server() as address, browser.new_context() as context:
        page = open_page(context, address)
        page.goto(address)
        assert page.get_by_role("alert").inner_text() == message

        milestone = '[labs.lock.milestones.a]\ntests = ["test_acquire_and_release"]'
        write_root(course.folder, {"course.toml": QUICK + milestone})
        page.reload()
        page.locator("td.name a").first.wait_for()
        assert set(page.locator("td.name").all_inner_texts()) == {"lock", "lock-a"}

        page.goto(f"{address}formgrader/manage_submissions/lock")
        button = page.locator("td.autograde a")
        button.wait_for()
        append(course.folder / CONFIG, "raise ValueError('<b>typo</b>')")
        button.click()
        page.locator("#error-modal", has_text="ValueError: <b>typo</b>").wait_for()
        page.reload()
        assert "ValueError: <b>typo</b>" in page.get_by_role("alert").inner_text()

        page.goto(f"{address}formgrader?path=other")
        page.locator("td.name", has_text="ps9").wait_for()
    assert not list(course.folder.glob("autograded/*"))
