"""The actions of an instructor or a student on an own lab."""

import shlex

from tests.course.classes import PRELOAD, environment
from tests.course.fork_server import run_python

NEVER_FORGETS = " if now - at < 1", ""  # an edit of the solution that leaves 30 points


def run(directory, command, code=0):
    words, variables = ["-m", *shlex.split(command)], environment(COLUMNS="300")
    done = run_python(PRELOAD, words, directory, variables, merge_output=True)
    assert done.returncode == code, done.stdout
    return done.stdout


def edit(file, old, new):
    text = file.read_text()
    assert old in text
    file.write_text(text.replace(old, new))


def contents(directory):
    return {path: path.is_file() and path.read_bytes() for path in directory.rglob("*")}
