"""A student works with `autograder next --watch` in a pseudo-terminal, and saves files beside it."""

import json
import os
import shutil
import signal
import termios

import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from tests.cli.test_next import milestone, replace, start
from tests.grading.test_parallel import wait_until
from tests.helpers import write_root
from tests.steps.programs import program, write_program
from tests.terminal import IDLE, Terminal, is_alive, save_by_renaming

STUB = 'raise NotImplementedError("EchoNode.echo is not implemented")'
LEAVE_ALTERNATE_SCREEN, SHOW_CURSOR = "\x1b[?1049l", "\x1b[?25h"


def test_warm_up_from_the_stubs(tmp_path):
    work = start(tmp_path, "--lab", "gossip", "--lab", "kv")
    echo, opened, browser = work / "labs/gossip/echo.py", tmp_path / "opened", tmp_path / "browser"
    browser.write_text(f'#!/bin/sh\necho "$1" > {opened}.new && mv {opened}.new {opened}\n')
    browser.chmod(0o755)
    with Terminal(work, BROWSER=str(browser)) as terminal:
        terminal.wait_for("0 of 2 steps", r"Next: challenge 1 \(echo\)", "h hint .* q quit")
        terminal.press("h")
        terminal.wait_for("Hint 1 of 3", without="Hint 2")
        terminal.press("\x1b")
        terminal.wait_for("Next: challenge 1")
        terminal.press("h")  # returning to the hints gives nothing more away
        terminal.wait_for("Hint 1 of 3", without="Hint 2")
        terminal.press("h")
        terminal.wait_for("Hint 2 of 3")
        terminal.press("t")
        terminal.wait_for("Task: challenge 1", r"↓ \d+ more")
        terminal.press(" " * 5)
        terminal.wait_for("labs/gossip/echo.py", without="↓")
        terminal.press("l")
        terminal.wait_for("> Challenge 1: echo", "  Challenge 2")

        save_by_renaming(echo, echo.read_text().replace(STUB, "return EchoOk(1)"))
        terminal.wait_for("Failing: challenge 1", "n1 echoed 1", IDLE)
        terminal.press("c")
        terminal.wait_for("EchoNode.echo in gossip/echo.py", r"\+ +return EchoOk\(1\)")
        terminal.resize(50, 24)
        terminal.wait_for(r"(?m)^ {12}\"\"\"Return the request's payload in an\n {14}`EchoOk`")
        terminal.resize(80, 24)
        terminal.press("b")
        [page] = work.glob("labs/gossip/__pycache__/*.html")
        terminal.wait_for(f"The page is labs/gossip/__pycache__/{page.name}")
        wait_until(opened.exists)
        assert opened.read_text().strip() == page.as_uri()
        assert "n1 echoed 1" in page.read_text()

        replace(echo, "EchoOk(1)", "EchoOk(request.echo")
        terminal.wait_for("SyntaxError", "echo.py:31")
        replace(echo, "EchoOk(request.echo", "EchoOk(request.echo)")
        terminal.wait_for("1 of 2 steps", "Finished: challenge 1", "Next: challenge 2")
        terminal.resize(120, 40)
        terminal.wait_for(r"(?m)^.{90,100}$", r"\A(.*\n){39}h hint")
        (work / "labs/kv/server.py").touch()
        terminal.wait_for("kv/server.py is not part of warm-up")

        shutil.copy(REPOSITORY / "solutions/gossip/unique_ids.py", work / "labs/gossip")
        terminal.wait_for("Finished: warm-up", r"Trying fresh seeds, round \d", "n next lab")
        terminal.press("n")
        terminal.wait_for("Lab 2: Versioned key/value store", "Next: step 1")
        terminal.processes()
        terminal.press("q")
        assert terminal.wait_for_exit() == 0


def test_edit_that_breaks_an_earlier_step_is_found_while_idle(tmp_path):

    write_root(
        tmp_path, {"course.toml": milestone("test_tries_again", "test_later_term_frees_the_vote")}
    )
    work = start(tmp_path, "--lab", "raft")
    raft = write_program("raft", "3A.1", work / "labs") / "raft/raft.py"
    with Terminal(work, "raft-first") as terminal:
        terminal.wait_for("Next: step 3A.2", IDLE)
        replace(raft, "uniform(*ELECTION_TIMEOUT)", "uniform(0.4, 0.4)")
        text = terminal.wait_for("Failing: step 3A.1 .* This test passed before this edit:", IDLE)
        assert "uniform(0.4, 0.4)" in text.partition("Problem 1")[0]
        assert "1 not rechecked" in terminal.output
        save_by_renaming(raft, program("raft", "3A.1")["raft/raft.py"])
        terminal.wait_for("Finished: step 3A.1", "Next: step 3A.2", without="not rechecked")


def test_saved_cell_of_a_notebook_is_tested(tmp_path):
    work = start(tmp_path, "--lab", "gossip")
    file = work / "labs/gossip/gossip.ipynb"
    with Terminal(work, "warm-up") as terminal:
        terminal.wait_for("Next: challenge 1", IDLE)
        edited = file.read_text().replace(json.dumps(STUB)[1:-1], "return EchoOk(request.echo)")
        save_by_renaming(file, edited)
        terminal.wait_for("Finished: challenge 1", "Next: challenge 2")


def test_deleted_current_directory_ends_the_command_with_its_cause(tmp_path):
    lab = start(tmp_path, "--lab", "lock") / "labs/lock"
    with Terminal(lab) as terminal:
        terminal.wait_for("Next: step 1", IDLE)
        shutil.rmtree(lab)
        assert terminal.wait_for_exit() == 2
        assert "The current directory was deleted" in terminal.output
        assert "Traceback" not in terminal.output


def test_recreated_directory_is_followed_again(tmp_path):
    work = start(tmp_path, "--lab", "lock")
    with Terminal(work, "lock") as terminal:
        terminal.wait_for("Next: step 1", IDLE)
        shutil.move(work / "labs/lock", work / "away")
        terminal.wait_for("lock/lock.py is missing", IDLE)
        shutil.copytree(work / "away", work / "labs/lock")
        terminal.wait_for("Next: step 1", IDLE)
        write_program("lock", "1", work / "labs")
        terminal.wait_for("Next: step 2")


@pytest.mark.parametrize("ending", ["\x03", signal.SIGHUP, signal.SIGKILL], ids=str)
def test_infinite_loop_is_canceled_and_leaves_nothing(tmp_path, ending):
    work, temporary = start(tmp_path, "--lab", "gossip"), tmp_path / "temporary"
    temporary.mkdir()
    echo = work / "labs/gossip/echo.py"
    stub, loop = echo.read_text(), "while True: pass"
    echo.write_text(stub.replace(STUB, loop))

    def looping():
        nodes = []
        for process in terminal.processes():
            try:
                is_node = process.pid == os.getpgid(process.pid) and "zygote" in str(
                    process.cmdline()
                )
                nodes += [process] if is_node and process.cpu_times().user > 0.5 else []
            except (psutil.Error, ProcessLookupError):
                pass
        return nodes

    with Terminal(work, "warm-up", TMPDIR=str(temporary)) as terminal:
        terminal.wait_for("Running step 1")
        wait_until(looping)
        first = looping()
        save_by_renaming(echo, stub.replace(STUB, "return EchoOk(2)"))
        terminal.wait_for("n1 echoed 2")
        assert "infinite loop" not in terminal.output
        wait_until(lambda: not any(map(is_alive, first)))
        save_by_renaming(echo, stub.replace(STUB, loop))
        wait_until(looping)
        if isinstance(ending, str):
            terminal.press(ending)
        else:
            terminal.child.kill(ending)
        code = terminal.wait_for_exit()
        if ending != signal.SIGKILL:
            assert code == 0
            assert not list(temporary.iterdir())
            last = terminal.output.rpartition("\x1b[?25l")[2]
            assert LEAVE_ALTERNATE_SCREEN in last
            assert SHOW_CURSOR in last
            flags = termios.tcgetattr(terminal.child.child_fd)[3]
            assert flags & termios.ECHO
            assert flags & termios.ICANON
