"""One in-browser Python for many pages, because starting it costs more than most pages' buttons.

A background tab owns the site's real `worker.js`. In the other tabs, `Worker` forwards messages to it.
The editor's analysis worker is shared in the same way, and starts with its first request.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from book.browser.pack import SITE_DIRECTORY

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

_OWNER = """(script) => {
  const channel = new BroadcastChannel("python"), worker = new Worker(script, { type: "module" });
  const analysis = new BroadcastChannel("analysis"), clients = [];
  let analyzer;
  analysis.onmessage = ({ data: { client, message } }) => {
    analyzer ??= new Worker(script, { type: "module", name: "analysis" });
    analyzer.onmessage = ({ data }) => {
      if (["answer", "crashed"].includes(data.kind)) analysis.postMessage({ to: clients.shift(), data });
    };
    clients.push(client);
    analyzer.postMessage(message);
  };
  return new Promise((started, failed) => {
    worker.onerror = failed;
    worker.onmessage = ({ data }) => {
      if (data.kind === "crashed") failed(new Error(data.text));
      if (data.kind !== "ready") return;
      worker.onmessage = ({ data }) => channel.postMessage(data);
      channel.onmessage = ({ data }) => worker.postMessage(data);
      started();
    };
  });
}"""
# Each page starts without the variables and import paths that the previous page's cells left.
_PROXY = """
const RESET = `
import sys
sys.path[:] = vars(sys).setdefault("initial_path", sys.path[:])
globals().clear()
__name__ = "__main__"
`;
class AnalysisWorker {
  channel = new BroadcastChannel("analysis");
  client = Math.random();
  postMessage(message) {
    this.channel.onmessage = ({ data }) => data.to === this.client && this.onmessage(data);
    this.channel.postMessage({ client: this.client, message });
  }
  terminate() {
    throw new Error("the analysis worker crashed");
  }
}
window.Worker = class {
  channel = new BroadcastChannel("python");
  constructor(script, { name }) {
    if (name === "analysis") return new AnalysisWorker();
    this.channel.onmessage = ({ data }) => {
      if (data.kind !== "ended") return;
      this.channel.onmessage = (event) => this.onmessage(event);
      this.onmessage({ data: { kind: "ready" } });
    };
    this.postMessage({ name: "run_cell", args: [RESET, {}] });
  }
  postMessage(message) {
    this.channel.postMessage(message);
  }
  terminate() {
    throw new Error("the page had to restart Python");
  }
};
"""


def share_python(context: BrowserContext, address: str) -> None:
    """Start Python, and make the pages that `context` opens afterward use it."""
    owner = context.new_page()
    owner.goto(f"{address}{SITE_DIRECTORY}/lock.json")
    owner.evaluate(_OWNER, f"{address}{SITE_DIRECTORY}/worker.js")
    context.add_init_script(f"{{{_PROXY}}}")
