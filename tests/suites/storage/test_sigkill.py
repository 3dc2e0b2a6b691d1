"""Tests of the SIGKILL check: the provided backends pass it, and faulty ones fail it."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.suites.storage.scenarios.sigkill import ServerConfig, kill_repeatedly
from tests.helpers import write_root

SOLUTIONS = str(REPOSITORY / "solutions")
KILLS = 130


@pytest.mark.parametrize("storage", ["file.py:FileStorage", "database.py:DatabaseStorage"])
def test_no_kill_loses_or_tears_a_put(storage: str, tmp_path: Path) -> None:
    config = ServerConfig((SOLUTIONS,), f"storage/{storage}", tmp_path)
    history = kill_repeatedly(config, KILLS, seed=1)
    interrupted = sum(operation.returned is None for operation in history)
    puts = sum(operation.name == "put" and operation.error is None for operation in history)
    assert interrupted > KILLS / 2
    assert puts > KILLS


WRONG = {
    "wrong.py": '''
        import time
        from storage.file import FILE, FileStorage

        class Torn(FileStorage):
            """Overwrites the file in place, slowly."""

            def _write_new(self, data):
                with self._disk.open(FILE, "wb") as file:
                    file.write(data[:50])
                    time.sleep(0.002)
                    file.write(data[50:])

            def _replace(self):
                pass

        class Late(FileStorage):
            """Writes each put only when the next one arrives."""

            last = None

            def _write_new(self, data):
                if self.last:
                    super()._write_new(self.last)
                    super()._replace()
                self.last = data

            def _replace(self):
                pass

        class Broken(FileStorage):
            """Fails in `__init__`."""

            def __init__(self, disk):
                raise ValueError("no luck")

        class Buggy(FileStorage):
            """Cannot put."""

            def put(self, key, value, version):
                raise ValueError("no luck")
        '''
}
EXPECTED_MESSAGES = {
    "Torn": r"in incarnation \d+, the server replied with error 13: .*store.json is not valid JSON",
    "Late": "versioned store|put",
    "Broken": r"in incarnation \d, the server replied with error 13: .*no luck",
    "Buggy": r"in incarnation \d, the server replied with error 13: ValueError",
}


@pytest.mark.parametrize("name", EXPECTED_MESSAGES)
def test_faulty_backend_is_detected(name: str, tmp_path: Path) -> None:
    root = write_root(tmp_path / "root", WRONG)
    config = ServerConfig((SOLUTIONS,), f"{root}/wrong.py:{name}", tmp_path / "disk")
    with pytest.raises(AssertionError, match=EXPECTED_MESSAGES[name]):
        kill_repeatedly(config, 30, seed=1)


def test_lost_puts_are_detected_even_if_the_machine_is_too_busy_for_the_uptime(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("autograder.suites.storage.scenarios.sigkill._MAX_UPTIME", 0)
    slow = """
        import time
        from storage.memory import MemoryStorage

        class Slow(MemoryStorage):
            def get(self, key):
                time.sleep(0.02)
                return super().get(key)
        """
    root = write_root(tmp_path / "root", {"slow.py": slow})
    config = ServerConfig((SOLUTIONS,), f"{root}/slow.py:Slow", tmp_path / "disk")
    with pytest.raises(AssertionError, match=EXPECTED_MESSAGES["Late"]):
        kill_repeatedly(config, 3, seed=1)
