// The links from a lab's pages to its workspace: below the title, each stub, each check and each game.
import { element, link, note } from "./dom.js";
import { progressOf } from "./passes.js";
import { isStarted, keepRendered, meter } from "./progress.js";
import { checks, editors, stubBlocks, workspaces } from "./records.js";
import { terminalNote } from "./terminal.js";

const buttonLink = (text, address, className = "live-button") => Object.assign(link(text, address), { className });

export function setUpLabs() {
  const page = location.pathname.split("/").at(-1).replace(/(?:\.html)?$/, ".html");
  const workspace = workspaces.find(({ pages }) => pages.includes(page));
  if (!workspace) return;
  const top = element("p", "live-progress");
  (document.querySelector(".mode-switch") ?? document.querySelector("article h1")).after(top); // so that the switch stays in place
  keepRendered(top, () => {
    const address = workspace.pages.length > 1 ? stepAddress(workspace, [...checks.keys()][0]) : workspace.address;
    return [buttonLink("Open the workspace", address, "live-button live-primary"), ...(isStarted(workspace) ? meter(workspace) : [])];
  });
  for (const [file, block] of stubBlocks) block.after(element("div", "live-bar", buttonLink("Write it in the workspace", editors[file])));
  for (const [cell, check] of checks) setUpCheck(cell, check, workspace);
  for (const cell of document.querySelectorAll(".cell.tag_play")) {
    const step = cell.closest("#finish-the-lab") ?? cell.closest("section");
    const bar = element("div", "live-bar", buttonLink("Play in the workspace", `${workspace.address}?play#${step.id}`, "live-button live-primary"));
    cell.querySelector(".cell_input").after(bar);
  }
}

const stepAddress = (workspace, cell) => `${workspace.address}#${cell.closest("section").id}`;

function setUpCheck(cell, { runnable, terminal }, workspace) {
  const bar = element("div", "live-bar");
  cell.after(bar);
  if (runnable.length) {
    const passed = element("span", "live-passed");
    keepRendered(passed, () => {
      const { passed: current, old } = progressOf(workspace);
      if (runnable.every((name) => current.has(name))) return [terminal.length ? "✓ Passed in the browser" : "✓ Passed"];
      return runnable.every((name) => current.has(name) || old.has(name)) ? [note("Passed with older code")] : [];
    });
    bar.append(buttonLink("Run it in the workspace", stepAddress(workspace, cell)), passed);
  }
  if (terminal.length) bar.append(terminalNote(terminal));
}
