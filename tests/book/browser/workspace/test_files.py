"""The workspace never loses work: export, import, versions, two tabs and a full storage."""

from __future__ import annotations

import io
import json
import random
import subprocess
import sys
from zipfile import ZIP_DEFLATED, ZipFile

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.submission_files import collect
from tests.book.site import environment, served
from tests.book.workspace import (
    CLERK,
    PROGRESS_FILE,
    SERVER,
    SOLUTION,
    STUB,
    Workspace,
    open_workspace,
)
from tests.course.lms.imports import run_import

TEXT = "# Grüße\nx = 1\n"
FILL_STORAGE = """() => {
  for (let size = 1 << 22, n = 0; size; n += 1) {
    try { localStorage.setItem(`other${n}`, "x".repeat(size)); } catch { size >>= 1; }
  }
}"""


def zipped(files):
    buffer = io.BytesIO()
    with ZipFile(buffer, "w", ZIP_DEFLATED) as archive:
        for name, data in files.items():
            archive.writestr(name, data)
    return buffer.getvalue()


@pytest.fixture
def tab(tab):
    tab.enter("kv.html")
    return tab


def versions(tab):
    """Return the texts of the current file's versions, newest first, and leave their dialog open."""
    tab.click("Versions")
    texts = []
    for index in range(tab.page.locator("dialog option").count()):
        tab.page.locator("dialog select").select_option(index=index)
        texts.append(tab.page.locator("dialog pre").text_content())
    return texts


def test_export_is_accepted_by_start_pytest_and_import(tab, tmp_path, monkeypatch):
    tab.page.evaluate("localStorage['course/shards/server.py'] = '# another lab'")
    for file, text in SOLUTION.items():
        tab.edit(file, text)
    archive = tmp_path / "my-labs.zip"
    assert len(tab.export(archive)) == 3

    def run(*command, cwd):
        command = [sys.executable, "-m", *command]
        done = subprocess.run(command, cwd=cwd, env=environment(REPOSITORY), capture_output=True)
        assert done.returncode == 0, done.stdout + done.stderr

    run("autograder", "start", "mine", cwd=tmp_path)
    with ZipFile(archive) as opened:
        opened.extractall(tmp_path / "mine")
    run("pytest", "labs/kv", "-k", "test_puts_of_others_are_seen", cwd=tmp_path / "mine")

    monkeypatch.chdir(tmp_path)
    result = run_import({"ann/my-labs.zip": archive.read_bytes()}, "id\nann\n", lab="kv")
    assert result.exit_code == 0, result.output
    collected = collect(tmp_path / "submitted" / "ann" / "kv", LABS["kv"])
    assert {file: collected.files[file].decode() for file in SOLUTION} == SOLUTION


@pytest.mark.parametrize(
    ("name", "data"),
    [
        ("server.py", TEXT.encode()),
        ("server.py", TEXT.replace("\n", "\r\n").encode("utf-8-sig")),
        ("server.py", TEXT.encode("utf-16")),
        ("Server (2).py", TEXT.encode()),
        ("server.py.txt", TEXT.encode()),
        ("a.ZIP", zipped({"my labs/labs/kv/server.py": TEXT, "__MACOSX/labs/kv/server.py": "?"})),
        ("a.zip", zipped({"labs\\kv\\server.py": TEXT, ".venv/lib/labs/kv/server.py": "?"})),
        ("a.zip", zipped({"work/server.py": TEXT, "work/clerk.py": STUB[CLERK]})),
    ],
    ids=range(8),
)
def test_files_are_imported_as_people_save_them(tab, name, data):
    tab.upload({name: data})
    tab.click("Import selected files")
    assert tab.saved(SERVER) == TEXT
    assert tab.status.inner_text() == "Imported 1 file."


@pytest.mark.parametrize(
    ("name", "data", "message"),
    [
        ("server.py", TEXT.encode("cp1252"), "server.py is not UTF-8 text"),
        ("server.py", b"#" * 1_000_001, "larger than 1 MB"),
        ("<b>notes.py", b"", "<b>notes.py is not a file that you write in this lab"),
        ("a.zip", zipped({"kv/server.py": "#" * 30_000_000}), "larger than 1 MB"),
        ("a.zip", zipped({"notes.txt": ""}), "contains no lab files"),
        ("a.zip", zipped({"kv/server.py": TEXT})[:-9], "could not be read"),
        ("a.zip", zipped({"a/kv/server.py": "1", "b/kv/server.py": "2"}), "different versions"),
        ("a.zip", zipped({"labs/kv/lib/util.py": TEXT}), "Not imported: labs/kv/lib/util.py"),
        ("a.zip", zipped({"labs/kv/my util.py": TEXT}), "Not imported: labs/kv/my util.py"),
        ("a.zip", zipped({"kv/lib/__init__.py": TEXT}), "Not imported: kv/lib/__init__.py"),
        ("raft.py", TEXT.encode(), "raft.py is not a file that you write in this lab"),
        ("messages.py", TEXT.encode(), "Skipped because the course provides them: 1 file"),
        (PROGRESS_FILE, b'{"format": 2}', "is from a later version"),
        (PROGRESS_FILE, b'{"format": 1, "passes": {"kv": {"test_a": {}}}}', "is damaged"),
    ],
    ids=range(14),
)
def test_unusable_files_get_a_reason(tab, name, data, message):
    assert message in tab.upload({name: data})
    assert tab.page.locator("dialog button").all_inner_texts() == ["Close"]


def test_damaged_zips_change_nothing_by_themselves(tab):
    tab.edit(SERVER, "# mine")
    generator, intact = random.Random(1), zipped({"labs/kv/server.py": TEXT * 20})
    damaged = {}
    for number in range(100):
        data = bytearray(intact)
        for _ in range(3):
            data[generator.randrange(len(data))] = generator.randrange(256)
        damaged[f"{number}.zip"] = bytes(data)
    assert "could not be read" in tab.upload(damaged)
    assert (tab.saved(SERVER), tab.errors) == ("# mine", [])


def test_import_replaces_work_only_on_request_and_keeps_it(tab):
    tab.edit(SERVER, "# mine")
    files = {"server.py": b"# new server", "clerk.py": b"# new clerk"}
    assert "replaces your version" in tab.upload(files)
    tab.click("Import selected files")
    assert (tab.saved(SERVER), tab.saved(CLERK)) == ("# mine", "# new clerk")
    tab.upload(files)
    tab.page.get_by_role("checkbox", name=SERVER).check()
    tab.click("Import selected files")
    assert tab.editor.inner_text() == "# new server"
    assert versions(tab) == ["# mine", STUB[SERVER]]


def test_reset_to_the_stub_can_be_undone(tab):
    tab.edit(SERVER, "# mine")
    assert versions(tab) == [STUB[SERVER]]
    tab.click("Restore this version")
    assert tab.saved(SERVER) is None
    tab.enter("kv.html")
    tab.click("Versions")
    tab.click("Restore this version")
    assert tab.saved(SERVER) == "# mine"


def test_versions_are_limited_but_keep_the_oldest_and_the_latest(tab):
    texts = [f"# {number} " + "x" * 200 for number in range(34)]
    for text in texts:
        tab.write(SERVER, text)
    *kept, _ = versions(tab)
    assert (len(kept), kept[-1], kept[:10]) == (30, texts[0], texts[-2:-12:-1])


def test_two_tabs_show_the_same_text_and_keep_both_versions(tab):
    with tab.page.context.new_page() as page:
        other = Workspace(page, tab.address)
        other.enter("kv.html")
        tab.edit(SERVER, "# first tab")
        other.editor.get_by_text("# first tab").wait_for()
        other.edit(SERVER, "# second tab")
        tab.wait_for("server.py was changed in another tab")
        assert tab.editor.inner_text() == "# second tab"
        assert "# first tab" in versions(tab)


def test_full_storage_drops_the_oldest_version_to_save_a_file(tab):
    old, new = (f"course-records/versions/170000000000{n} {CLERK}" for n in (1, 2))
    text = json.dumps({"text": "x" * 1000})
    tab.page.evaluate("(items) => { Object.assign(localStorage, items); }", {old: text, new: text})
    tab.page.evaluate(FILL_STORAGE)
    tab.edit(SERVER, "# fits")
    assert tab.saved(SERVER) == "# fits"
    assert {old, new} & {*tab.page.evaluate("Object.keys(localStorage)")} == {new}


def test_an_export_from_a_full_storage_keeps_the_versions(tab, tmp_path):
    tab.edit(SERVER, SOLUTION[SERVER])
    tab.write(SERVER, "# mine")
    tab.page.evaluate(FILL_STORAGE)
    tab.export(tmp_path / "work.zip")
    assert SOLUTION[SERVER] in versions(tab)


def test_full_storage_drops_results_and_then_warns(tab, tmp_path):
    tab.page.evaluate("localStorage['course-records/results/old'] = 'x'.repeat(1000)")
    tab.page.evaluate(FILL_STORAGE)
    tab.edit(SERVER, "# fits")
    assert (tab.saved(SERVER), tab.text("#saved")) == ("# fits", "Saved in this browser")
    tab.edit(SERVER, SOLUTION[CLERK])
    assert tab.page.get_by_role("alert").filter(has_text="Export your work").is_visible()
    assert tab.export(tmp_path / "work.zip") == {f"labs/{SERVER}": SOLUTION[CLERK]}
    tab.page.evaluate("localStorage.removeItem('other0')")
    tab.editor.press("x")
    assert not tab.page.locator("#unsaved").is_visible()


def test_an_own_module_is_imported_exported_and_removed(tab, tmp_path):
    files = {"labs/kv/Util.py": TEXT, "labs/lock/util.py": "", f"labs/{SERVER}": "import kv.Util"}
    course = dict.fromkeys(("labs/node/node.py", "labs/mapreduce/apps/word_count.py"), "")
    assert "Not imported" not in tab.upload({"a.zip": zipped(files | course)})
    tab.click("Import selected files")
    assert tab.export(tmp_path / "work.zip") == files
    tab.click("Util.py")
    for action, expected in (("Remove this module", None), ("Restore this version", TEXT)):
        tab.click("Versions")
        tab.click(action)
        assert tab.saved("kv/Util.py") == expected


def test_a_removed_module_is_restored_after_a_reload(tab):
    tab.upload({"util.py": TEXT.encode()})
    tab.click("Import selected files")
    for label in ("util.py", "Versions", "Remove this module"):
        tab.click(label)
    tab.page.reload()
    assert versions(tab) == [STUB[SERVER], TEXT]
    tab.click("Restore this module")
    assert (tab.saved("kv/util.py"), tab.saved(SERVER)) == (TEXT, None)
    assert "util.py" in tab.text("#file-tabs")


def test_unexported_work_asks_for_persistence_and_then_for_an_export(tab, tmp_path):
    page, reminder = tab.page, tab.page.locator("#reminder")
    assert "may erase your work" in tab.text("#backup")
    page.evaluate("() => { navigator.storage.persist = async () => (window.asked = true); }")
    tab.edit(SERVER, "# mine")
    page.wait_for_function("window.asked")
    assert reminder.inner_text() == ""
    tab.edit(SERVER, "\n".join(f"x = {number}" for number in range(50)))
    reminder.get_by_text("50 new lines are not exported").wait_for()
    tab.export(tmp_path / "work.zip")
    reminder.wait_for(state="hidden")


def test_editions_share_released_work_but_no_later_edit(browser, site, tmp_path):
    for each in site.html.iterdir():
        (tmp_path / each.name).symlink_to(each)
    for name in ("spring", "fall"):
        (tmp_path / name).symlink_to(site.html)
    with served(tmp_path) as origin, open_workspace(browser, origin, python=False) as tab:

        def visit(path):
            tab.address = origin + path
            tab.enter("kv.html")
            return [text for _, text in sorted(tab.export(tmp_path / "work.zip").items())]

        tab.enter("kv.html")
        tab.page.evaluate(f"localStorage['course/{SERVER}'] = '# released'")
        servers = {"spring/": STUB[SERVER], "": "# root", "fall/": "# fall"}
        for path, server in servers.items():
            assert visit(path) == ["# released"]
            tab.edit(SERVER, server)
            tab.edit(CLERK, f"# in /{path}")
        assert [visit(path) for path in servers] == [
            ["# in /spring/"], ["# in /", "# root"], ["# in /fall/", "# fall"],
        ]  # fmt: skip
