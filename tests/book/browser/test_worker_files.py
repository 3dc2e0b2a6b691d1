"""MapReduce's crash tests in the browser's Python, which has no processes and its own file system."""

import json

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from tests.book.browser.test_worker import NEVER_ENDED, worker

__all__ = ["worker"]  # the fixture

WORKER = "mapreduce/worker.py"
RENAME = "os.replace(temporary, self._path(name))"
FILES = {
    name: (REPOSITORY / "solutions" / name).read_text("utf-8") for name in LABS["mapreduce"].files
}


def result_of(worker, test, old="", new=""):
    assert old in FILES[WORKER]
    request = json.dumps({"lab": "mapreduce", "names": [test], "seed": "1"})
    messages = worker.call("run_tests", request, FILES | {WORKER: FILES[WORKER].replace(old, new)})
    return json.loads(dict(messages)["result"])


@pytest.mark.parametrize("test", ["test_killed_while_writing", "test_paused_worker"])
def test_the_reference_passes(worker, test):
    assert result_of(worker, test)["verdict"] == "PASS"


def test_a_worker_without_a_temporary_file_fails(worker):
    result = result_of(worker, "test_killed_while_writing", 'f".{name}.{self._name}"', "name")
    assert result["verdict"] == "FAIL"
    assert "under its final name" in result["observed"]


def test_an_infinite_loop_of_file_operations_is_stopped(worker):
    result = result_of(
        worker, "test_word_count", RENAME, "while True: Path(temporary).write_text('x')"
    )
    assert NEVER_ENDED in result["observed"]
