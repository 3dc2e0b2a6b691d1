// The log page. Only the rows in view exist as elements, so a long log scrolls as fast as a short one.
// All text from the run is untrusted, and enters the page only as text nodes.
(() => {
  "use strict";
  const ROW = 20; // pixels, as in log.css
  const MARGIN = 10; // rows drawn above and below the view
  const TYPING_PAUSE = 120; // milliseconds after a keystroke until the search runs
  const $ = (name) => document.getElementById(`log-${name}`);
  const log = JSON.parse($("data").textContent);
  const view = $("window");
  const count = (number) => number.toLocaleString("en-US");
  const seconds = (row) => (log.now[row] / 1e6).toFixed(6);
  const groupOf = (row) => log.groups[log.kind[row]];
  const lineOf = (row) => `${log.node[row]} ${log.kinds[log.kind[row]]} ${log.text[row]}`.trimStart();

  let shown = []; // the rows that pass the filters, in ascending order
  let matches = []; // those of them that match the search
  let selected = -1; // a row, which a filter may have hidden
  let pattern = null;
  let problem = ""; // why the search is invalid
  let places = []; // the position of each column among the visible ones
  let typing = 0; // the timer of a search that has not run yet
  let boxes = []; // each visible column's name, and the element for its pinned fields

  const states = log.states && new StateView(log.states, { panel: $("state"), boxes: () => boxes, selectRow: (row) => select(row, true) });

  function element(tag, ...children) {
    const created = document.createElement(tag);
    created.append(...children);
    return created;
  }

  function addCheckbox(parent, label) {
    const box = Object.assign(element("input"), { type: "checkbox", checked: true });
    parent.append(element("label", box, ` ${label}`));
    return box;
  }

  const groups = new Map(
    log.filters.filter((name) => log.groups.includes(name)).map((name) => [name, addCheckbox($("groups"), name)]),
  );
  const nodes = log.columns.map((name) => addCheckbox($("nodes"), name));

  // Return the index of the first element of a sorted list that is at least `row`.
  function indexIn(list, row) {
    let [low, high] = [0, list.length];
    while (low < high) {
      const middle = (low + high) >> 1;
      if (list[middle] < row) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  function compileSearch() {
    const query = $("search").value;
    [pattern, problem] = [null, ""];
    if (!query) return;
    try {
      pattern = new RegExp($("regex").checked ? query : query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "i");
    } catch {
      problem = "The regular expression is invalid.";
    }
  }

  // Apply the filters and the search. The selected row, or else the top row, stays where it is.
  function refilter() {
    clearTimeout(typing);
    typing = 0;
    const offset = indexIn(shown, selected) * ROW - view.scrollTop;
    const keepsSelected = selected >= 0 && offset >= 0 && offset < view.clientHeight;
    const anchor = keepsSelected ? selected : (shown[Math.floor(view.scrollTop / ROW)] ?? 0);
    const kindIsOn = log.groups.map((name) => !name || groups.get(name).checked);
    const columnIsOn = nodes.map((box) => box.checked);
    const only = $("only").checked;
    compileSearch();
    [shown, matches] = [[], []];
    for (let row = 0; row < log.now.length; row++) {
      if (!kindIsOn[log.kind[row]] || columnIsOn[log.column[row]] === false) continue;
      const isMatch = pattern !== null && pattern.test(lineOf(row));
      if (isMatch) matches.push(row);
      if (isMatch || !only || pattern === null) shown.push(row);
    }
    drawColumns(columnIsOn);
    $("rows").style.height = `${shown.length * ROW}px`;
    view.scrollTop = indexIn(shown, anchor) * ROW - (keepsSelected ? offset : 0);
    draw();
    drawStatus();
  }

  function drawColumns(columnIsOn) {
    const split = $("split").checked;
    const names = split ? log.columns.filter((_, column) => columnIsOn[column]) : ["all nodes"];
    places = log.columns.map((name) => (split ? names.indexOf(name) : 0));
    view.style.setProperty("--columns", Math.max(names.length, 1));
    boxes = names.map((name) => [name, Object.assign(element("div"), { className: "run-fields" })]);
    $("head").replaceChildren(element("div", element("b", "seconds")), ...boxes.map(([name, box]) => element("div", element("b", name), box)));
    states?.showRow(selected < 0 ? null : selected);
  }

  function highlighted(text) {
    if (pattern === null) return [text];
    const parts = [];
    let end = 0;
    for (const match of text.matchAll(new RegExp(pattern, "gi"))) {
      if (!match[0]) continue;
      parts.push(text.slice(end, match.index), element("mark", match[0]));
      end = match.index + match[0].length;
    }
    return [...parts, text.slice(end)];
  }

  function drawRow(row, index) {
    const drawn = element("div", element("time", seconds(row)), element("span", ...highlighted(lineOf(row))));
    drawn.id = `log-row-${row}`;
    drawn.className = `log-row ${groupOf(row) || "always"} kind-${log.kinds[log.kind[row]]}`;
    drawn.classList.toggle("wide", log.column[row] < 0);
    drawn.style.top = `${index * ROW}px`;
    drawn.style.setProperty("--column", places[log.column[row]] ?? 0);
    drawn.setAttribute("role", "option");
    drawn.setAttribute("aria-selected", row === selected);
    drawn.setAttribute("aria-posinset", index + 1);
    drawn.setAttribute("aria-setsize", shown.length);
    return drawn;
  }

  function draw() {
    const first = Math.max(0, Math.floor(view.scrollTop / ROW) - MARGIN);
    const rows = shown.slice(first, first + Math.ceil(view.clientHeight / ROW) + 2 * MARGIN);
    $("rows").replaceChildren(...rows.map((row, index) => drawRow(row, first + index)));
    if (rows.includes(selected)) view.setAttribute("aria-activedescendant", `log-row-${selected}`);
    else view.removeAttribute("aria-activedescendant");
  }

  function drawStatus() {
    const at = indexIn(matches, selected);
    const found =
      matches[at] === selected
        ? `Match ${count(at + 1)} of ${count(matches.length)}.`
        : `${count(matches.length)} ${matches.length === 1 ? "match" : "matches"}.`;
    $("status").textContent = `Showing ${count(shown.length)} of ${count(log.now.length)} lines. ${pattern ? found : problem}`;
  }

  // Select a row and scroll it into view. If it is out of view, `center` puts it in the middle.
  function select(row, center = false) {
    if (row === undefined) return;
    selected = row;
    const top = indexIn(shown, row) * ROW;
    states?.showRow(row);
    const room = view.clientHeight - $("head").offsetHeight - ROW;
    const nearest = Math.min(top, Math.max(view.scrollTop, top - room));
    view.scrollTop = center && nearest !== view.scrollTop ? top - room / 2 : nearest;
    $("detail").replaceChildren(`${seconds(row)} s  `, ...highlighted(lineOf(row)));
    draw();
    drawStatus();
    const [time, text] = $(`row-${row}`)?.children ?? [];
    if (!text) return; // a filter hides the row
    const left = text.offsetLeft - time.offsetWidth;
    if (center && (left < view.scrollLeft || left > view.scrollLeft + view.clientWidth * 0.7)) view.scrollLeft = left;
  }

  function goToMatch(step) {
    if (typing) refilter();
    const index = step > 0 ? indexIn(matches, selected + 1) : indexIn(matches, selected) - 1;
    select(matches.at(index % matches.length), true);
  }

  function move(step) {
    const index = indexIn(shown, selected);
    const from = shown[index] === selected ? index : Math.ceil(view.scrollTop / ROW) - Math.sign(step);
    select(shown[Math.max(0, Math.min(shown.length - 1, from + step))]);
  }

  view.addEventListener("keydown", (event) => {
    const page = Math.floor((view.clientHeight - $("head").offsetHeight) / ROW) - 1;
    const step = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, End: Infinity, Home: -Infinity }[event.key];
    if (step === undefined) return;
    event.preventDefault();
    move(step);
  });
  document.addEventListener("keydown", (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.target !== $("search")) {
      if (event.key === "/") $("search").select(), $("search").focus();
      else if (event.key === "n" || event.key === "N") goToMatch(event.key === "n" ? 1 : -1);
      else return;
    } else if (event.key === "Enter") goToMatch(event.shiftKey ? -1 : 1);
    else if (event.key === "Escape" || event.key === "ArrowDown") view.focus();
    else return;
    event.preventDefault();
  });
  $("search").addEventListener("input", () => {
    clearTimeout(typing);
    typing = setTimeout(refilter, TYPING_PAUSE);
  });
  document.addEventListener("change", (event) => event.target.type === "checkbox" && refilter());
  $("next").addEventListener("click", () => goToMatch(1));
  $("previous").addEventListener("click", () => goToMatch(-1));
  $("rows").addEventListener("click", (event) => {
    const drawn = event.target.closest(".log-row");
    if (drawn && getSelection().isCollapsed) select(Number(drawn.id.slice("log-row-".length)));
  });
  view.addEventListener("scroll", draw);
  new ResizeObserver(draw).observe(view);

  $("split").checked = innerWidth > 600;
  refilter();
})();
