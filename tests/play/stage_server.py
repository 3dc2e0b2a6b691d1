"""A playable stage with a host of its own, for tests and for work on the stage without building the book.

`python -m tests.play.stage_server [ROOT]` prints an address. Add `?lab=kv` for another lab than Raft.
"""

import sys
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

import msgspec

from autograder.play.replay import Question, answer
from autograder.play.scripts import PLAYER
from autograder.report.viewer import scripts
from tests.mutants.mutants import SOLUTIONS

HOST = """
const lab = new URLSearchParams(location.search).get("lab") ?? "raft";
Object.assign(window, { questions: [], files: [] });
window.player = new Player(document.querySelector("main"), {
  lab,
  async ask(question) {
    questions.push(question);
    return (await fetch("/", { method: "POST", body: JSON.stringify(question) })).json();
  },
  stop() {},
  deliver: async (file) => `Delivered ${files.push(file)}.`,
  store: (game) => sessionStorage.setItem(lab, JSON.stringify(game)),
  isStub: () => false,
  example: async () => undefined,
}, JSON.parse(sessionStorage.getItem(lab)));
player.refresh();
"""


class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        head = '<meta charset="utf-8"><meta name="viewport" content="width=device-width">'
        head += "<title>Stage</title>"
        style = "<style>:root { color-scheme: light dark } body { margin: 0 }"
        style += f"{scripts.style()}</style>"
        script = f'<script type="module">{scripts.script(PLAYER)}{HOST}</script>'
        page = f'<!doctype html><html lang="en">{head}{style}<main aria-busy="true"></main>{script}'
        self.reply("text/html", page.encode())

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        result = answer(msgspec.json.decode(body, type=Question), self.server.root)
        self.reply("application/json", msgspec.json.encode(result))

    def reply(self, kind, body):
        self.send_response(200)
        self.send_header("Content-Type", kind)
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *arguments):
        pass


if __name__ == "__main__":
    server = HTTPServer(("127.0.0.1", 0), Handler)
    server.root = Path(sys.argv[1]).resolve() if sys.argv[1:] else SOLUTIONS
    print(f"http://127.0.0.1:{server.server_port}/", flush=True)
    server.serve_forever()
