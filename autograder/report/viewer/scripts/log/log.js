// The Log, with its search and filters. Only the rows in view exist as elements, so a long log scrolls as fast as a short one.
/** @import { Cursor } from "../types.js" */
/** @import { LogLine, LogLines } from "./lines.js" */
import { countUntil, make, makeButton, setAttributes, setChildren, setText } from "../html.js";
import { ROUTINE } from "./lines.js";

const ROW = 20; // pixels, as in log.css
const MARGIN = 10; // rows that are drawn above and below the view
const TYPING_MS = 120; // after a keystroke until the search runs

/** @type {(number: number) => string} */
const count = (number) => number.toLocaleString("en-US");
/** @type {(line: LogLine) => string} */
const seconds = ({ time }) => (time / 1e6).toFixed(6);
/** @type {(line: LogLine) => string} */
const textOf = ({ node, kind, text }) => `${node} ${kind} ${text}`.trimStart();
/** @type {(rows: number[], row: number) => number} Return the index of the first of some sorted rows that is at least `row`. */
const indexIn = (rows, row) => countUntil(rows, row - 1, (each) => each);

class Checkboxes {
  /** @param {string} title */
  constructor(title) {
    this.legend = make("legend", "", title);
    this.element = make("fieldset");
    /** @type {Map<string, HTMLLabelElement>} */
    this.labels = new Map();
  }

  /** @type {(names: string[], off?: string[]) => void} */
  draw(names, off = []) {
    for (const name of names.filter((each) => !this.labels.has(each))) {
      this.labels.set(name, make("label", "", Object.assign(make("input"), { type: "checkbox", checked: !off.includes(name) }), ` ${name}`));
    }
    setChildren(this.element, [this.legend, ...names.flatMap((name) => this.labels.get(name) ?? [])]);
  }

  unchecked() {
    return new Set([...this.labels].filter(([, label]) => !label.querySelector(":checked")).map(([name]) => name));
  }
}

export class Log {
  /** @param {(cursor: Cursor) => void} choose Called when the reader selects a line. */
  constructor(choose) {
    this.choose = choose;
    /** @type {LogLines} */
    this.log = { lines: [], columns: [], groups: [], notice: "" };
    this.count = 0; // of the lines that a player has reached
    /** @type {number[]} The rows that pass the filters, in ascending order. */
    this.shown = [];
    /** @type {number[]} Those of them that match the search. */
    this.matches = [];
    this.selected = -1;
    /** @type {RegExp | undefined} */
    this.pattern = undefined;
    this.problem = ""; // why the search is invalid
    /** @type {string[]} The visible columns. */
    this.columns = [];
    this.typing = 0; // the timer of a search that has not run yet
    this.id = `log-${Math.random().toString(36).slice(2)}`;
    this.search = setAttributes(make("input", "log-search"), { type: "search", "aria-label": "Search the log", placeholder: "Search (press /)" });
    this.search.oninput = () => {
      clearTimeout(this.typing);
      this.typing = window.setTimeout(() => this.refilter(), TYPING_MS);
    };
    this.search.onkeydown = (event) => this.onSearchKey(event);
    this.groups = new Checkboxes("Show");
    this.nodes = new Checkboxes("Nodes");
    this.options = new Checkboxes("Options");
    const options = ["only matches", "regular expression", "a column per node"];
    this.options.draw(options, options);
    const filters = make("div", "log-filters", this.groups.element, this.nodes.element, this.options.element);
    filters.onchange = () => this.refilter();
    filters.hidden = true;
    const opener = makeButton("Filters", () => setAttributes(opener, { "aria-expanded": !(filters.hidden = !filters.hidden) }));
    const steps = [makeButton("Previous", () => this.goToMatch(-1)), makeButton("Next", () => this.goToMatch(1))];
    this.head = setAttributes(make("div", "log-head"), { "aria-hidden": true });
    this.rows = setAttributes(make("div", "log-rows"), { role: "presentation" });
    this.view = setAttributes(make("div", "log-window", this.head, this.rows), { role: "listbox", "aria-label": "Log lines", tabindex: 0 });
    this.view.onscroll = () => this.draw();
    this.view.onkeydown = (event) => this.onListKey(event);
    this.detail = setAttributes(make("div", "log-detail"), { role: "group", "aria-label": "Selected line", tabindex: 0 });
    this.status = setAttributes(make("div", "log-status"), { role: "status" });
    const bar = make("div", "play-bar", this.search, ...steps, setAttributes(opener, { "aria-expanded": false }));
    this.element = make("div", "log run-colors", bar, filters, this.view, this.detail, this.status);
    new ResizeObserver(() => this.draw()).observe(this.view);
  }

  /** @param {LogLines} log */
  load(log) {
    Object.assign(this, { log, count: -1, selected: -1, shown: [], matches: [] });
    this.groups.draw(log.groups, [ROUTINE]);
    this.nodes.draw(log.columns);
  }

  // ---- the cursor ----

  /**
   * Select the line of a cursor's message, or else the last shown line at its time. Show no line after the time `limit`.
   * @type {(cursor: Cursor, limit: number) => void}
   */
  show({ time, message = -1, isSend = false }, limit) {
    const { lines } = this.log, current = lines[this.selected];
    /** @type {(until: number) => number} */
    const linesUntil = (until) => countUntil(lines, until, (line) => line.time);
    if (this.count !== (this.count = linesUntil(limit))) this.refilter();
    if (current?.time === time && current.message === message) return;
    const own = message < 0 ? [] : this.shown.filter((row) => lines[row].message === message);
    const row = (isSend ? own[0] : own.findLast((each) => lines[each].time <= time) ?? own[0]) ?? this.shown[indexIn(this.shown, linesUntil(time)) - 1] ?? -1;
    if (row !== this.selected) this.select(row, true);
  }

  /**
   * Go some shown lines forward or back, and return whether there is such a line.
   * @param {number} distance
   */
  step(distance) {
    const { shown, selected } = this, index = indexIn(shown, selected), from = shown[index] === selected || distance < 0 ? index : index - 1;
    const row = shown[Math.max(0, Math.min(shown.length - 1, from + distance))];
    return Math.sign(row - selected) === Math.sign(distance) && this.visit(row, false);
  }

  /** @type {(row: number | undefined, isCentered: boolean) => boolean} */
  visit(row, isCentered) {
    if (row === undefined) return false;
    const { time, node, column, message, kind } = this.log.lines[row];
    this.select(row, isCentered);
    this.choose({ time, node: kind === "drop" ? undefined : node || column, message, isSend: message >= 0 && kind !== "recv" });
    return true;
  }

  /**
   * Select a row and scroll it into view. If it is out of view, `isCentered` puts it in the middle.
   * @type {(row: number, isCentered: boolean) => void}
   */
  select(row, isCentered) {
    const { view } = this, line = this.log.lines[row], top = indexIn(this.shown, row) * ROW;
    const room = view.clientHeight - this.head.offsetHeight - ROW, nearest = Math.min(top, Math.max(view.scrollTop, top - room));
    this.selected = row;
    view.scrollTop = isCentered && nearest !== view.scrollTop ? top - room / 2 : nearest;
    this.detail.replaceChildren(...(line ? [`${seconds(line)} s  `, ...this.highlighted(textOf(line))] : []));
    this.draw();
    this.drawStatus();
    const [time, text] = /** @type {HTMLElement[]} */ ([...this.rows.querySelectorAll("[aria-selected=true] > *")]);
    const left = text ? text.offsetLeft - time.offsetWidth : view.scrollLeft;
    if (isCentered && (left < view.scrollLeft || left > view.scrollLeft + view.clientWidth * 0.7)) view.scrollLeft = left;
  }

  // ---- the search ----

  /** @param {number} direction */
  goToMatch(direction) {
    if (this.typing) this.refilter();
    const { matches, selected } = this, index = direction > 0 ? indexIn(matches, selected + 1) : indexIn(matches, selected) - 1;
    this.visit(matches.at(index % matches.length), true);
  }

  /** @param {boolean} isRegex */
  compileSearch(isRegex) {
    const query = this.search.value;
    Object.assign(this, { pattern: undefined, problem: "" });
    try {
      if (query) this.pattern = new RegExp(isRegex ? query : query.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&"), "i");
    } catch {
      this.problem = "The regular expression is invalid.";
    }
  }

  // Apply the filters and the search. The selected row, or else the top row, stays where it is.
  refilter() {
    clearTimeout(this.typing);
    this.typing = 0;
    const { view, selected, log } = this, offset = indexIn(this.shown, selected) * ROW - view.scrollTop;
    const keepsSelected = selected >= 0 && offset >= 0 && offset < view.clientHeight;
    const anchor = keepsSelected ? selected : this.shown[Math.floor(view.scrollTop / ROW)] ?? 0;
    const [groupsOff, nodesOff, optionsOff] = [this.groups, this.nodes, this.options].map((each) => each.unchecked());
    this.compileSearch(!optionsOff.has("regular expression"));
    const { pattern } = this, showsAll = !pattern || optionsOff.has("only matches");
    Object.assign(this, { shown: [], matches: [] });
    for (let row = 0; row < this.count; row++) {
      const line = log.lines[row];
      if (groupsOff.has(line.group) || nodesOff.has(line.column)) continue;
      const isMatch = pattern?.test(textOf(line));
      if (isMatch) this.matches.push(row);
      if (isMatch || showsAll) this.shown.push(row);
    }
    this.columns = optionsOff.has("a column per node") ? [] : log.columns.filter((name) => !nodesOff.has(name));
    view.style.setProperty("--columns", String(this.columns.length || 1));
    this.head.replaceChildren(...["seconds", ...(this.columns.length ? this.columns : ["all nodes"])].map((name) => make("b", "", name)));
    this.rows.style.height = `${this.shown.length * ROW}px`;
    view.scrollTop = indexIn(this.shown, anchor) * ROW - (keepsSelected ? offset : 0);
    this.draw();
    this.drawStatus();
  }

  // ---- keys ----

  /**
   * Handle a key from anywhere in the viewer, and return whether it was used.
   * @param {KeyboardEvent} event
   */
  onKey({ key }) {
    if (key === "/") {
      this.search.focus();
      this.search.select();
    } else if (key.toLowerCase() === "n") this.goToMatch(key === "n" ? 1 : -1);
    else return false;
    return true;
  }

  /** @param {KeyboardEvent} event */
  onListKey(event) {
    const page = Math.max(1, Math.floor((this.view.clientHeight - this.head.offsetHeight) / ROW) - 1);
    const distance = { ArrowDown: 1, ArrowUp: -1, PageDown: page, PageUp: -page, End: Infinity, Home: -Infinity }[event.key];
    if (!distance) return;
    event.preventDefault();
    this.step(distance);
  }

  /** @param {KeyboardEvent} event */
  onSearchKey(event) {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (event.key === "Enter") this.goToMatch(event.shiftKey ? -1 : 1);
    else if (event.key === "Escape" || event.key === "ArrowDown") this.view.focus();
    else return;
    event.preventDefault();
  }

  // ---- drawing ----

  /** @param {string} text */
  highlighted(text) {
    const parts = [];
    let end = 0;
    for (const match of this.pattern ? text.matchAll(new RegExp(this.pattern, "gi")) : []) {
      if (!match[0]) continue;
      parts.push(text.slice(end, match.index), make("mark", "", match[0]));
      end = match.index + match[0].length;
    }
    return [...parts, text.slice(end)];
  }

  /** @type {(row: number, index: number) => HTMLElement} */
  drawRow(row, index) {
    const line = this.log.lines[row], look = `log-row log-${line.group.split(",")[0] || "always"} kind-${line.kind}${line.column ? "" : " is-wide"}`;
    const drawn = make("div", look, make("time", "", seconds(line)), make("span", "", ...this.highlighted(textOf(line))));
    drawn.style.cssText = `top: ${index * ROW}px; --column: ${Math.max(0, this.columns.indexOf(line.column))}`;
    drawn.onclick = () => getSelection()?.isCollapsed === false || this.visit(row, false);
    const place = { "aria-posinset": index + 1, "aria-setsize": this.shown.length };
    return setAttributes(drawn, { id: `${this.id}-${row}`, role: "option", "aria-selected": row === this.selected, ...place });
  }

  draw() {
    const { view } = this, first = Math.max(0, Math.floor(view.scrollTop / ROW) - MARGIN);
    const rows = this.shown.slice(first, first + Math.ceil(view.clientHeight / ROW) + 2 * MARGIN);
    this.rows.replaceChildren(...rows.map((row, index) => this.drawRow(row, first + index)));
    if (rows.includes(this.selected)) view.setAttribute("aria-activedescendant", `${this.id}-${this.selected}`);
    else view.removeAttribute("aria-activedescendant");
  }

  drawStatus() {
    const { matches, selected } = this, at = indexIn(matches, selected), total = count(matches.length);
    const found = matches[at] === selected ? `Match ${count(at + 1)} of ${total}.` : `${total} ${matches.length === 1 ? "match" : "matches"}.`;
    const parts = [`Showing ${count(this.shown.length)} of ${count(this.count)} lines.`, this.log.notice, this.pattern ? found : this.problem];
    setText(this.status, parts.filter(Boolean).join(" "));
  }
}
