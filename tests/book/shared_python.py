"""One in-browser Python for many pages, because starting it costs more than most pages' buttons.

A background tab owns the site's real `worker.js`. In the other tabs, `Worker` forwards messages to it.
The editor's analysis worker is shared in the same way. Each starts with its first request.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from book.browser.pack import SITE_DIRECTORY

if TYPE_CHECKING:
    from playwright.sync_api import BrowserContext

_OWNER = """(script) => {
  for (const name of ["python", "analysis"]) {
    const channel = new BroadcastChannel(name), clients = [];
    let worker;
    channel.onmessage = ({ data: { client, message } }) => {
      worker ??= new Worker(script, { type: "module", name });
      worker.onerror = ({ message: text }) => worker.onmessage({ data: { kind: "crashed", text } });
      worker.onmessage = ({ data }) => {
        if (["loading", "ready"].includes(data.kind)) return;
        channel.postMessage({ to: clients[0], data });
        if (["ended", "crashed", "unavailable"].includes(data.kind)) clients.shift();
      };
      clients.push(client);
      worker.postMessage(message);
    };
  }
}"""
# Each page starts without the variables and import paths that the previous page's cells left.
_PROXY = """
const RESET = `
import sys
sys.path[:] = vars(sys).setdefault("initial_path", sys.path[:])
globals().clear()
__name__ = "__main__"
__import__("gc").collect()
`;
window.Worker = class {
  client = crypto.randomUUID();
  constructor(script, { name = "python" }) {
    let isResetting = name === "python";
    this.channel = new BroadcastChannel(name);
    this.channel.onmessage = ({ data: { to, data } }) => {
      if (to !== this.client) return;
      if (!isResetting || ["crashed", "unavailable"].includes(data.kind)) this.onmessage({ data });
      else if (data.kind === "ended") {
        isResetting = false;
        this.onmessage({ data: { kind: "ready" } });
      }
    };
    if (isResetting) this.postMessage({ name: "run_cell", args: [RESET, {}] });
  }
  postMessage(message) {
    this.channel.postMessage({ client: this.client, message });
  }
  terminate() {
    throw new Error("the page had to restart Python");
  }
};
"""


def share_python(context: BrowserContext, address: str) -> None:
    """Make the pages that `context` opens afterward share one Python."""
    owner = context.new_page()
    owner.goto(f"{address}{SITE_DIRECTORY}/lock.json")
    owner.evaluate(_OWNER, f"{address}{SITE_DIRECTORY}/worker.js")
    context.add_init_script(f"{{{_PROXY}}}")
