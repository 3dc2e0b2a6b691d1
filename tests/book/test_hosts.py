"""The in-browser Python loads from web servers that are configured differently from ours."""

from __future__ import annotations

import gzip
from pathlib import Path
from typing import TYPE_CHECKING

from tests.book.session import WIDE, open_session
from tests.book.site import QuietHandler, Site, served

if TYPE_CHECKING:
    from playwright.sync_api import Browser

# The entries of nginx 1.22's mime.types for the extensions that the site uses. It has none for .mjs.
NGINX_TYPES = {
    ".css": "text/css",
    ".html": "text/html",
    ".js": "application/javascript",
    ".json": "application/json",
    ".svg": "image/svg+xml",
    ".txt": "text/plain",
    ".woff2": "font/woff2",
    ".zip": "application/zip",
}
# The worker loads all .gz files with one function, so each can arrive in a different way.
ENCODED = (
    "pyodide.asm.wasm.gz",
    "packages.zip.gz",
    "labs.json.gz",
)  # the browser decompresses these
DECOMPRESSED = ("pyodide.asm.mjs.gz", "course.zip.gz", "editor.js.gz")  # the server does
# Makes IndexedDB fail in the worker, as it does if the reader blocks site data.
DENY_STORAGE = b'indexedDB.open = () => { throw new Error("denied"); };'


def test_a_cell_runs(browser: Browser, site: Site) -> None:
    requested = set()

    class Host(QuietHandler):
        def do_GET(self) -> None:  # noqa: N802
            file = Path(self.translate_path(self.path))
            requested.add(file.name)
            body = file.read_bytes()
            self.send_response(200)
            self.send_header(
                "Content-Type", NGINX_TYPES.get(file.suffix, "application/octet-stream")
            )
            if file.name in ENCODED:
                self.send_header("Content-Encoding", "gzip")
            elif file.name in DECOMPRESSED:
                body = gzip.decompress(body)
            elif file.name == "bytecode.js":
                body = DENY_STORAGE + body
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    with (
        served(site.html, Host) as address,
        open_session(browser, address, WIDE, reduced_motion="reduce") as session,
    ):
        session.open("networks.html")
        session.press("Change and run")
        session.wait_for("Done.")
    assert requested >= {*ENCODED, *DECOMPRESSED, "python_stdlib.zip.gz", "bytecode.js"}
