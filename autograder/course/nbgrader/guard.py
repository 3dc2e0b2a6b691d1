"""The guard that stops nbgrader if a course's configuration cannot be loaded.

Jupyter logs an exception in a configuration file and continues without that file, so nbgrader would
run students' notebooks in an ordinary kernel. `protect` therefore first runs the whole file as a
trial, which also finds the errors below its own call. nbgrader itself runs the file several times.

A command stops with `SystemExit`, which Jupyter does not catch. That would end a Jupyter server too,
so there the formgrader repeats the trial for each request, and shows the message until it succeeds.

This module has no dependency that could be missing, because it must work when the rest does not.
"""

from __future__ import annotations

import html
import json
import logging
import sys
import traceback
from collections.abc import Callable
from contextvars import ContextVar
from itertools import chain
from pathlib import Path
from typing import Any

from autograder.course.errors import CourseError

CONFIG_FILE = "nbgrader_config.py"
_PAGE = """{% extends 'base.tpl' %}{% block title %}Configuration error{% endblock %}
{% block body %}<div class="alert alert-danger" role="alert">{{ problem }}</div>
<p>Correct this, and reload the page.</p>{% endblock %}"""
_trial: ContextVar[list[Path] | None] = ContextVar("trial", default=None)  # the protected files
_watched: set[Path] = set()  # the files that the formgrader tries
course_checks: list[Callable[[Any], str]] = []  # it then passes its `CourseDirectory` to these


def protect() -> bool:
    """Guard the configuration file that is being loaded. Return False if there is none."""
    scopes = [frame.f_globals for frame, _ in traceback.walk_stack(sys._getframe())]
    files = [Path(scope["__file__"]).absolute() for scope in scopes if "load_subconfig" in scope]
    if files:
        _guard(files[-1])  # the outermost, if it has called `load_subconfig`
    return bool(files)


def check_config_file() -> logging.Filter:
    """Guard a file that may fail before it calls `protect`, for example with a syntax error.

    nbgrader still loads the `nbgrader_config.json` beside it, which names this function as a log
    filter's factory. That is the only setting with which JSON can run code in every command.
    """
    owners = (frame.f_locals.get("self") for frame, _ in traceback.walk_stack(sys._getframe()))
    app: Any = next(each for each in owners if hasattr(each, "loaded_config_files"))
    for file in map(Path, app.loaded_config_files):
        if file.suffix == ".json" and __name__.encode() in file.read_bytes():
            _guard(file.absolute().with_suffix(".py"))
    return logging.Filter()


def enables_labs(file: Path) -> bool:
    """Run a configuration file, and return whether it called `protect`. Its exceptions propagate."""
    from traitlets.config.loader import PyFileConfigLoader

    protected: list[Path] = []
    token = _trial.set(protected)
    try:
        if file.exists():
            PyFileConfigLoader(str(file)).load_config()
    finally:
        _trial.reset(token)
    return bool(protected)


def refusal(cause: object) -> str:
    """Return the message with which commands and the formgrader stop."""
    return f"nbgrader stopped before running any submission or changing any grade. {cause}"


def describe_error(error: BaseException, file: Path) -> str:
    """Describe an exception that a configuration file raised, with the line that caused it."""
    if isinstance(error, CourseError | SystemExit):
        return str(error)
    frames = traceback.extract_tb(error.__traceback__)
    lines = [f", line {frame.lineno}" for frame in frames if Path(frame.filename) == file]
    return f"{file}{''.join(lines[-1:])}: {type(error).__name__}: {error}"


def _guard(file: Path) -> None:
    if (protected := _trial.get()) is not None:
        protected.append(file)
    elif not (_is_server() and _watch(file)) and (problem := _try_file(file)):
        raise SystemExit(problem)


def _is_server() -> bool:
    module = sys.modules.get("jupyter_server.serverapp")
    return module is not None and bool(module.ServerApp.initialized())


def _try_file(file: Path) -> str:
    """Run a configuration file, and return the reason to stop, or "" if there is none."""
    try:
        if enables_labs(file):
            return ""
    except (Exception, SystemExit) as error:
        return refusal(describe_error(error, file))
    return refusal(f"{file} no longer enables the labs. Run `autograder add-lab LAB` again.")


def _watch(file: Path) -> bool:
    """Make the formgrader try a file before each request. Return False if it cannot be patched."""
    try:
        from nbgrader.server_extensions.formgrader.base import BaseHandler
    except ImportError:
        return False
    if not _watched:
        original = BaseHandler.prepare

        async def prepare(handler: Any) -> None:
            await original(handler)
            # `/formgrader` only selects a course and redirects. Anonymous requests go to the login.
            is_exempt = handler.request.path.rstrip("/") == f"{handler.base_url}/formgrader"
            if handler.current_user and not is_exempt and (problem := _find_problem(handler)):
                _refuse(handler, problem)

        BaseHandler.prepare = prepare
    _watched.add(file)
    return True


def _find_problem(handler: Any) -> str:
    """Check the course that a formgrader shows. One server can switch between several courses."""
    app = handler.settings["nbgrader_formgrader"]
    places = [app.coursedir.root, *app.config_file_paths, *["."] * app.load_cwd_config]
    directories = {Path(place).resolve() for place in places}
    files = [file for file in sorted(_watched) if file.parent.resolve() in directories]
    checks = (check(app.coursedir) for check in course_checks if files)
    return next(filter(None, chain(map(_try_file, files), checks)), "")


def _refuse(handler: Any, problem: str) -> None:
    if handler.request.method == "POST":  # a button, whose script shows the error in a dialog
        reply = {"success": False, "error": problem}
        handler.set_header("Content-Type", "text/plain; charset=UTF-8")
        handler.finish(json.dumps(reply))
    else:
        page = handler.settings["nbgrader_jinja2_env"].from_string(_PAGE)
        handler.set_status(503)
        handler.finish(page.render(base_url=handler.base_url, problem=html.escape(problem)))
