"""Runs cells in an IPython shell, and records their outputs in a notebook's format.

Unlike a kernel, a shell can start in a fork of a process that has already imported IPython and the
figures. For most chapters, those imports cost more than the cells do.
"""

from __future__ import annotations

import asyncio
import io
import json
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from typing import Any

from IPython.core.displayhook import DisplayHook
from IPython.core.displaypub import DisplayPublisher
from IPython.core.interactiveshell import InteractiveShell
from traitlets.config import Config

import book.figures  # noqa: F401
from autograder.base.garbage import collect_less_often

_outputs: list[list[dict[str, Any]]] = []  # of each cell so far


class _Stream(io.TextIOBase):
    def __init__(self, name: str) -> None:
        self.name = name

    def write(self, text: str) -> int:
        outputs = _outputs[-1]
        if outputs and outputs[-1].get("name") == self.name:
            outputs[-1]["text"] += text
        elif text:
            outputs.append({"output_type": "stream", "name": self.name, "text": text})
        return len(text)


class _Results(DisplayHook):
    def write_output_prompt(self) -> None:
        pass

    def write_format_data(self, format_dict: dict[str, Any], md_dict: Any = None) -> None:
        _outputs[-1].append({"output_type": "execute_result", "data": format_dict})


class _Displays(DisplayPublisher):
    def publish(self, data: dict[str, Any], *args: Any, **options: Any) -> None:
        _outputs[-1].append({"output_type": "display_data", "data": data})


def run_cells(result: str, *cells: str) -> None:
    """Run the cells, and write their outputs to the JSON file `result`."""
    collect_less_often()
    shell = InteractiveShell.instance(
        config=Config({"HistoryManager": {"enabled": False}}),
        displayhook_class=_Results,
        display_pub_class=_Displays,
    )

    async def run_in_event_loop() -> None:  # as a kernel does
        for cell in cells:
            _outputs.append([])
            shell.run_cell(cell, store_history=True).raise_error()

    with redirect_stdout(_Stream("stdout")), redirect_stderr(_Stream("stderr")):
        asyncio.run(run_in_event_loop())
    Path(result).write_text(json.dumps(_outputs), encoding="utf-8")
