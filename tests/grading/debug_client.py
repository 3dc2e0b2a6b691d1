"""An editor's side of the Debug Adapter Protocol, which runs a Python module under debugpy."""

from __future__ import annotations

import itertools
import json
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Any

Message = dict[str, Any]
_TIMEOUT = 120


class Client:
    """A debug session for one process. Like VS Code, it starts another for each subprocess."""

    def __init__(self, connection: socket.socket) -> None:
        self._connection, self._stream = connection, connection.makefile("rb")
        self._numbers, self._events = itertools.count(1), list[Message]()
        self._frame = 0  # the innermost one, at the latest stop
        connection.settimeout(_TIMEOUT)

    def run(
        self,
        settings: Message,
        stop_at: tuple[Path, int] | None = None,
        on_stop: Callable[[Client], object] = lambda client: None,
    ) -> str:
        """Launch or attach to a process, call `on_stop` at each stop, and return the output."""
        output = ""
        with self._connection, self._stream, suppress(EOFError, ConnectionError):
            self._request("initialize", adapterID="test", pathFormat="path")
            self._send(settings["request"], settings)
            for event, body in self._each_event():
                if event == "initialized":
                    self._configure(stop_at)
                elif event == "stopped":
                    stack = self._request("stackTrace", threadId=body["threadId"])["stackFrames"]
                    self._frame = stack[0]["id"]
                    on_stop(self)
                    self._request("continue", threadId=body["threadId"])
                elif event == "debugpyAttach":
                    child = Client(socket.create_connection(("127.0.0.1", body["connect"]["port"])))
                    threading.Thread(target=child.run, args=[body], daemon=True).start()
                elif event == "output" and body["category"] in ("stdout", "stderr"):
                    output += body["output"]
                elif event == "terminated":
                    break
        return output

    def local_variables(self) -> dict[str, str]:
        """Return the names and values that the editor shows under Locals."""
        scope = self._request("scopes", frameId=self._frame)["scopes"][0]
        shown = self._request("variables", variablesReference=scope["variablesReference"])
        return {each["name"]: each["value"] for each in shown["variables"]}

    def evaluate(self, code: str) -> str:
        """Enter code in the debug console, and return its value."""
        reply = self._request("evaluate", expression=code, frameId=self._frame, context="repl")
        return str(reply["result"])

    def _configure(self, stop_at: tuple[Path, int] | None) -> None:
        if stop_at is not None:
            source, lines = {"path": str(stop_at[0])}, [{"line": stop_at[1]}]
            self._request("setBreakpoints", source=source, breakpoints=lines)
        self._request("configurationDone")

    def _request(self, command: str, **arguments: object) -> Any:
        number = self._send(command, arguments)
        while (message := self._receive()).get("request_seq") != number:
            self._events.append(message)
        assert message["success"], message
        return message.get("body")

    def _each_event(self) -> Iterator[tuple[str, Any]]:
        while True:
            message = self._events.pop(0) if self._events else self._receive()
            yield message.get("event", ""), message.get("body")

    def _send(self, command: str, arguments: Message) -> int:
        number = next(self._numbers)
        request = {"seq": number, "type": "request", "command": command, "arguments": arguments}
        body = json.dumps(request).encode()
        self._connection.sendall(b"Content-Length: %d\r\n\r\n%s" % (len(body), body))
        return number

    def _receive(self) -> Message:
        if not (header := self._stream.readline()):
            raise EOFError
        self._stream.readline()
        return dict(json.loads(self._stream.read(int(header.partition(b":")[2]))))


def debug(
    module: str,
    *arguments: str,
    cwd: Path,
    stop_at: tuple[Path, int] | None = None,
    on_stop: Callable[[Client], object] = lambda client: None,
) -> str:
    """Run `python -m` as VS Code's debugger does, and return its output."""
    settings = {"request": "launch", "module": module, "args": arguments, "cwd": str(cwd)}
    defaults = {"console": "internalConsole", "justMyCode": True, "subProcess": True}
    environment = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST")}
    ours, theirs = socket.socketpair()
    command = [sys.executable, "-m", "debugpy.adapter"]
    with theirs:
        link = theirs.fileno()
        adapter = subprocess.Popen(command, stdin=link, stdout=link, env=environment)
    with adapter:
        return Client(ours).run(settings | defaults, stop_at, on_stop)
