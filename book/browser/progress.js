// Shows the reader's progress on the book's pages.
import { element, link, note } from "./dom.js";
import { abbreviateCount, describeProgress, progressOf, tally } from "./passes.js";
import { loadFile, onChange } from "./storage.js";

// Count the passes of the current and of older code. The first lab shares its progress with the rest of the gossip lab.
function passedIn(workspace) {
  const { only, except, total } = workspace;
  return tally(workspace, progressOf(workspace), (name) => (only ? only.includes(name) : !except.includes(name)), total);
}

export const isStarted = (workspace) => workspace.files.some((file) => loadFile(file) !== undefined) || passedIn(workspace).passed > 0;

// Return a progress bar for a workspace, followed by the same information as text.
export function meter(workspace) {
  const passes = passedIn(workspace), { passed, total } = passes;
  const bar = Object.assign(element("progress"), { max: total, value: passed });
  bar.setAttribute("aria-hidden", "true");
  const text = isStarted(workspace) ? describeProgress(passes) : "not started";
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
      note("This counts the tests that passed in this browser. A pass is old if your code or the tests have changed since."),
    ];
  });
}

// Show how many of one page's tests have passed, next to that page's link in the sidebar.
export function showPageProgress(container, workspaces) {
  const { page } = container.dataset, workspace = workspaces.find(({ pages }) => pages.includes(page));
  if (!workspace) return;
  const only = workspace.parts[page] ?? workspace.only, total = only?.length ?? workspace.total;
  keepRendered(container, () => {
    const passes = passedIn({ ...workspace, only, total }), title = describeProgress(passes);
    const count = element("span", "", passes.isComplete ? "✓" : abbreviateCount(passes));
    return passes.passed ? [Object.assign(count, { title, role: "img", ariaLabel: title })] : [];
  });
}

// Point the front page's button at the furthest lab of the main path that the reader has started, or past it.
export function offerToContinue(container, workspaces) {
  const original = container.cloneNode(true);
  keepRendered(container, () => {
    const last = workspaces.findLast((each) => each.isMain && isStarted(each));
    if (!last) return original.cloneNode(true).childNodes;
    const { title, address } = (passedIn(last).isComplete && last.next) || last;
    return [link("Continue", address), element("span", "", title)];
  });
}
