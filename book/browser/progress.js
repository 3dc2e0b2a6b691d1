// Shows the reader's progress on the book's pages.
import { element, link, note } from "./dom.js";
import { describeProgress, progressOf } from "./passes.js";
import { loadFile, onChange } from "./storage.js";

// Count the passes of the current and of older code. The first lab shares its progress with the rest of the gossip lab.
function passedIn(workspace) {
  const { only, except, total } = workspace, { passed, old } = progressOf(workspace);
  const number = (names) => [...names].filter((name) => (only ? only.includes(name) : !except.includes(name))).length;
  const current = Math.min(number(passed), total);
  return [current, Math.min(number(old), total - current)];
}

export const isStarted = (workspace) => workspace.files.some((file) => loadFile(file) !== undefined) || passedIn(workspace).some(Boolean);

// Return a progress bar for a workspace, followed by the same information as text.
export function meter(workspace) {
  const { total } = workspace, [passed, old] = passedIn(workspace);
  const bar = Object.assign(element("progress"), { max: total, value: passed });
  bar.setAttribute("aria-hidden", "true");
  const text = isStarted(workspace) ? `${describeProgress(passed, old, total)}${passed === total ? " ✓" : ""}` : "not started";
  return [bar, element("span", "", text)];
}

// Keep `container` filled with `render()`. Unchanged content stays, so that a link in it keeps the focus.
export function keepRendered(container, render) {
  const update = () => {
    const fresh = element("div", "", ...render());
    if (fresh.innerHTML !== container.innerHTML) container.replaceChildren(...fresh.childNodes);
  };
  update();
  onChange(update);
}

// Show the progress in all labs, once the reader has started one.
export function showCourseProgress(container, workspaces) {
  keepRendered(container, () => {
    if (!workspaces.some(isStarted)) return [];
    const rows = workspaces.map((each) => element("li", "", link(each.title, each.address), ...meter(each)));
    return [
      element("p", "", element("strong", "", "Your progress")),
      element("ul", "live-labs", ...rows),
      note("This counts the tests that your current code has passed in this browser."),
    ];
  });
}

// Show how many of one page's tests have passed, next to that page's link in the sidebar.
export function showPageProgress(container, workspaces) {
  const { page } = container.dataset, workspace = workspaces.find(({ pages }) => pages.includes(page));
  if (!workspace) return;
  const only = workspace.parts[page] ?? workspace.only, total = only?.length ?? workspace.total;
  keepRendered(container, () => {
    const [passed, old] = passedIn({ ...workspace, only, total }), title = describeProgress(passed, old, total);
    const count = element("span", "", passed === total ? "✓" : `${passed + old}/${total}${old ? " ↻" : ""}`);
    return passed + old ? [Object.assign(count, { title, role: "img", ariaLabel: title })] : [];
  });
}

// Point the front page's button at the furthest lab of the main path that the reader has started, or past it.
export function offerToContinue(container, workspaces) {
  const original = container.cloneNode(true);
  keepRendered(container, () => {
    const last = workspaces.findLast((each) => each.isMain && isStarted(each));
    if (!last) return original.cloneNode(true).childNodes;
    const { title, address } = (passedIn(last)[0] >= last.total - last.terminal.length && last.next) || last;
    return [link("Continue", address), element("span", "", title)];
  });
}
