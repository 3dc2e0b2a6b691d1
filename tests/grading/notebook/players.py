"""A student who calls `play("raft")`, with a real widget and subprocess but without a kernel."""

import json
import re
import shutil
import threading
import time
from itertools import count
from types import SimpleNamespace

import ipywidgets
import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.grading.notebook import kernel, lab_directory, live_play

REFERENCE = REPOSITORY / "solutions/raft"
WAIT = "__import__('select').select([], [], [])"  # forever, and without CPU time
LOOP = f"while True: {WAIT}"


def raft_with(statement):
    """Return the reference's raft.py, with a statement that runs when `x` is submitted."""
    source = (REFERENCE / "raft.py").read_text()
    (signature,) = re.findall(r"    def submit\(.*\n", source)
    return source.replace(signature, f'{signature}        if command == "x":\n{"":12}{statement}\n')


class Student:
    def __init__(self, lab):
        self.lab, self.outputs, self.sent, self.tickets = lab, [], [], count()

    @property
    def widget(self):
        return live_play._games["raft"][0]

    def display(self, value, raw=False, **options):
        self.outputs.append(shown := value if raw else {"text/plain": repr(value)})
        return SimpleNamespace(update=lambda data, raw: shown.update(data))

    def edit(self, statement):
        (self.lab / "raft.py").write_text(raft_with(statement))

    def start_over(self):
        shutil.copytree(GIVEN / "raft", self.lab, dirs_exist_ok=True)

    def receive(self, content):
        """Give the widget a message, and return the one reply that its handler has sent."""
        assert self.sent == []
        self.widget._handle_custom_msg(content, [])
        ((thread, reply),) = self.sent
        assert thread is threading.current_thread()
        return self.sent.pop() and reply

    def send(self, kind, /, **fields):
        return self.receive({"id": "1", "message": {"type": kind, **fields}})

    def store(self, game, view="a", revision=0):
        poll = {"id": "1", "message": {"type": "poll"}}
        return self.receive({**poll, "game": game, "view": view, "revision": revision})

    def is_waiting(self, moves, ticket):
        return not self.ask_once(moves, ticket).keys() & {"result", "error"}

    def ask_once(self, moves, ticket, wants="recording"):
        question = {"lab": "raft", "moves": moves, "wants": wants}
        return self.send("ask", ticket=ticket, question=question)

    def ask(self, moves, ticket="", wants="recording"):
        """Repeat a question as the front end does, and return the result or the error."""
        ticket, deadline = ticket or str(next(self.tickets)), time.monotonic() + 120
        while not (reply := self.ask_once(moves, ticket, wants)).keys() & {"result", "error"}:
            assert time.monotonic() < deadline
            time.sleep(0.02)
        return reply.get("error") or json.loads(reply["result"])


@pytest.fixture
def student(tmp_path, monkeypatch):
    student = Student(shutil.copytree(REFERENCE, tmp_path / "my labs/raft"))

    def send(widget, reply):
        student.sent.append((threading.current_thread(), reply))

    monkeypatch.setattr(lab_directory, "_chosen", student.lab)
    monkeypatch.setattr(kernel, "current_shell", object)
    monkeypatch.setattr(kernel, "is_attended", lambda: True)
    monkeypatch.setattr(kernel, "widgets", lambda: ipywidgets)
    monkeypatch.setattr(kernel, "display", student.display)
    monkeypatch.setattr(ipywidgets.Layout, "send", send)
    yield student
    live_play._close_game("raft")
