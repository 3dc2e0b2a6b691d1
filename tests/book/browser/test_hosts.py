"""The in-browser Python loads from web servers that are configured differently from ours."""

from __future__ import annotations

import gzip
from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from tests.book.session import WIDE, open_session
from tests.book.site import QuietHandler, Site, served
from tests.tiers import sampled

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


class StockNginx(QuietHandler):
    """Sends files of unknown types as `application/octet-stream`."""

    def guess_type(self, path: object) -> str:
        return NGINX_TYPES.get(Path(str(path)).suffix, "application/octet-stream")


class ContentEncoding(StockNginx):
    """Sends a .gz file with `Content-Encoding: gzip`, so that the browser decompresses it."""

    def end_headers(self) -> None:
        if self.path.endswith(".gz"):
            self.send_header("Content-Encoding", "gzip")
        super().end_headers()


class Decompressing(StockNginx):
    """Decompresses a .gz file before sending it."""

    def do_GET(self) -> None:  # noqa: N802
        if not self.path.endswith(".gz"):
            super().do_GET()
            return
        body = gzip.decompress(Path(self.translate_path(self.path)).read_bytes())
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class WithoutStorage(StockNginx):
    """Makes IndexedDB fail in the worker, as it does if the reader blocks site data."""

    def do_GET(self) -> None:  # noqa: N802
        if not self.path.endswith("/bytecode.js"):
            super().do_GET()
            return
        self.send_response(200)
        self.send_header("Content-Type", NGINX_TYPES[".js"])
        self.end_headers()
        self.wfile.write(b'indexedDB.open = () => { throw new Error("denied"); };')
        self.wfile.write(Path(self.translate_path(self.path)).read_bytes())


@pytest.mark.parametrize(
    "host", sampled([WithoutStorage, ContentEncoding, Decompressing], ContentEncoding)
)
def test_a_cell_runs(browser: Browser, site: Site, host: type[QuietHandler]) -> None:
    with served(site.html, host) as address, open_session(browser, address, WIDE) as session:
        session.open("networks.html")
        session.press("Change and run")
        session.wait_for("Done.")
