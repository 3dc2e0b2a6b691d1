"""The check for advisories, against a model-written mock of OSV on the loopback interface."""

from __future__ import annotations

import json
import re
import runpy
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer
from importlib import metadata

import pytest

from autograder.base.catalog import REPOSITORY

SCRIPT = runpy.run_path(str(REPOSITORY / ".ci" / "advisories.py"))


@pytest.fixture(autouse=True)
def _no_proxy(monkeypatch):
    monkeypatch.setenv("no_proxy", "*")


def check(results: dict[str, dict], body: bytes = b"") -> tuple[int, list[dict]]:
    """Return the exit code and the queries. The mock replies with `body`, or `results` by name."""
    queries = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self):
            request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            queries.extend(request["queries"])
            reply = {"results": [results.get(query["package"]["name"], {}) for query in queries]}
            self.send_response(200)
            self.end_headers()
            self.wfile.write(body or json.dumps(reply).encode())

    with HTTPServer(("127.0.0.1", 0), Handler) as server:
        thread = threading.Thread(target=server.handle_request, daemon=True)
        thread.start()
        code = SCRIPT["main"]([f"http://127.0.0.1:{server.server_port}/v1/querybatch"])
        thread.join(60)
    return code, queries


def test_pins_and_the_browser_runtime_are_looked_up():
    code, queries = check({})
    versions = {"{ecosystem} {name}".format(**q["package"]): q.get("version") for q in queries}
    assert code == 0
    assert versions["PyPI click"] == metadata.version("click")
    for name in ("PyPI colorama", "npm pyodide", "npm fflate", "npm @lezer/lr", "npm eslint"):
        assert versions[name].replace(".", "").isdecimal()
    assert all(versions.values())
    assert ("PyPI", "msgspec") in {package[:2] for package in SCRIPT["browser_packages"]()}


def test_advisory_fails_until_it_is_accepted(monkeypatch, capsys):
    results = {"crelt": {"vulns": [{"id": "TEST-1"}]}}
    assert check(results)[0] == 1
    assert re.search(r"npm crelt [\d.]+: TEST-1", capsys.readouterr().out)
    monkeypatch.setitem(SCRIPT["ACCEPTED"], "TEST-1", "unused code")
    assert check(results)[0] == 0


@pytest.mark.parametrize("body", [b"<html>", b"{}", b'{"results": []}'])
def test_unusable_reply_is_not_a_pass(body):
    assert check({}, body)[0] == 2


def test_incomplete_reply_is_not_a_pass():
    assert check({"click": {"next_page_token": "more"}})[0] == 2
