// The Sequence: a message diagram whose folds open, with one selected row. Text from a run is inserted only as text nodes.
/** @import { Cursor, Drawing } from "../types.js" */
import { countUntil, make, makeButton, setAttributes } from "../html.js";
import { BOX_GAP, CELL_HEIGHT, LINE_HEIGHT, Layout, MARGIN, MIN_LANE_GAP, TIME_WIDTH, clamp, linesAt } from "./layout.js";
import { MAX_CELL_WIDTH, SHAPES, svgElement, text } from "./shapes.js";

const MAX_DRAWN_ROWS = 150; // of more rows than this, only those near the viewport are drawn
const OVERSCAN = 400; // pixels that are drawn above and below the viewport
const HIDDEN_WIDTH = 760; // pixels; the width of a diagram that is not displayed yet
const NARROW_BOX = 110; // pixels; a narrower box has its ID on a line of its own
const MAX_CHOICES = 300; // of a filter

/** @typedef {{row: number, until?: number, fold?: string}} Shown A row, or a fold that hides the rows from `row` until `until`. */

/** @type {(lane: Drawing["lanes"][number]) => string} */
const laneName = ({ name, id }) => `${name} ${id}`.trim();

class Row {
  /** @param {Drawing["rows"][number]} row */
  constructor([at, cause, src, dest, look, label, title, detail, key, name, changes = [], message = -1]) {
    this.at = at;
    this.cause = cause;
    this.src = src;
    this.dest = dest;
    this.look = look;
    this.text = label;
    this.title = title;
    this.detail = detail;
    this.key = key;
    this.name = name;
    this.changes = changes;
    this.message = message;
  }

  /** @param {string} word */
  has(word) {
    return this.look.split(" ").includes(word);
  }
}

export class Sequence {
  /**
   * @param {Drawing} drawing
   * @param {Element} legend The summary of the folded legend, after which the filters go.
   * @param {(row: number) => void} choose Called when the reader selects a row.
   */
  constructor(drawing, legend, choose) {
    this.choose = choose;
    this.rows = drawing.rows.map((row) => new Row(row));
    this.data = { ...drawing, rows: this.rows };
    this.failure = this.rows.findLastIndex((row) => row.has("found"));
    this.count = this.rows.length; // of the rows that a player has reached
    this.cursor = -1; // the selected row
    this.hasStepped = false; // until then, nothing is described or dimmed
    this.revealed = new Set([this.failure]); // the rows that were taken out of their folds
    /** @type {Record<string, HTMLSelectElement>} */
    this.filters = {};
    /** @type {Map<number, HTMLElement>} The place for fields below each lane's name. */
    this.fields = new Map();
    this.onBoxes = () => {};
    this.boxed = "";
    this.frame = 0;
    const label = `Message diagram of ${drawing.title}. Use the arrow keys to step through it.`;
    /** @type {SVGElement} */
    this.svg = svgElement("svg", { class: "run-svg", tabindex: 0, role: "group", "aria-label": label });
    this.svg.onclick = (event) => this.activate(event);
    this.svg.onkeydown = (event) => this.onKey(event);
    this.boxes = make("div", "run-boxes");
    this.window = make("div", "run-window", this.svg);
    this.window.onscroll = () => this.redraw();
    this.view = make("div", "run-view", this.boxes, this.window);
    this.detail = setAttributes(make("div", "run-detail"), { role: "status", tabindex: 0 });
    this.detail.hidden = true;
    this.element = make("div", "run-sequence run-colors", this.view, this.detail);
    legend.after(make("div", "run-controls", makeButton("Show all", () => this.showAll(), ""), ...this.makeFilters()));
    /** @type {any} */
    this.layout = undefined;
    this.relayout();
    new ResizeObserver(() => requestAnimationFrame(() => this.resize())).observe(this.window);
  }

  // ---- visible rows ----

  makeFilters() {
    const { rows, lanes } = this.data;
    const choices = { key: rows.map((row) => row.key), "client or node": lanes.map(laneName), type: rows.map((row) => row.name) };
    return Object.entries(choices).flatMap(([name, found]) => {
      const values = [...new Set(found)].filter(Boolean).sort().slice(0, MAX_CHOICES);
      if (values.length < 2) return [];
      const menu = (this.filters[name] = make("select", "", new Option("all", ""), ...values.map((value) => new Option(value, value))));
      menu.onchange = () => this.update();
      return [make("label", "", name, menu)];
    });
  }

  /** @param {Row} row */
  passes(row) {
    const [key, who, type] = ["key", "client or node", "type"].map((name) => this.filters[name]?.value);
    const isInvolved = !who || [row.src, row.dest].some((lane) => lane >= 0 && laneName(this.data.lanes[lane]) === who);
    return isInvolved && (!key || row.key === key) && (!type || row.name === type);
  }

  // A revealed or selected row splits its fold.
  shown() {
    const { rows, count, cursor } = this, { open, folds } = this.data;
    if (Object.values(this.filters).some((menu) => menu.value)) {
      return rows.slice(0, count).flatMap((each, row) => (row === cursor || this.passes(each) ? [{ row }] : []));
    }
    /** @type {Shown[]} */
    const items = [];
    folds.forEach((label, number) => {
      const begin = (open[number - 1] ?? -1) + 1, end = open[number] ?? rows.length, last = Math.min(end, count);
      if (label && begin === end && end <= count) items.push({ row: begin, until: end, fold: label }); // its events are not in the page
      for (let row = begin; row < last;) {
        let until = row;
        while (label && until < last && until !== cursor && !this.revealed.has(until)) until += 1;
        const hidden = until - row, fold = hidden === end - begin ? label : `${hidden.toLocaleString("en")} hidden event${hidden > 1 ? "s" : ""}`;
        items.push(hidden ? { row, until, fold } : { row });
        row += hidden || 1;
      }
      if (end < count) items.push({ row: end });
    });
    return items;
  }

  showAll() {
    this.revealed = new Set(this.rows.keys());
    for (const menu of Object.values(this.filters)) menu.value = "";
    this.update();
  }

  // ---- the cursor ----

  /**
   * Return the next (1) or previous (-1) row that passes the filters, even if a fold hides it, or else -1.
   * @param {number} direction
   */
  neighbor(direction) {
    let row = this.cursor < 0 && direction < 0 ? this.count : this.cursor;
    do row += direction; while (this.rows[row] && !this.passes(this.rows[row]));
    return row < this.count ? Math.max(row, -1) : -1;
  }

  /**
   * Select a row for the reader, and return whether it exists.
   * @param {number} row
   */
  visit(row) {
    if (!this.rows[row]) return false;
    this.revealed.add(row);
    this.hasStepped = true;
    this.select(row);
    this.choose(row);
    return true;
  }

  /** @param {number} direction */
  step(direction) {
    return this.visit(this.neighbor(direction));
  }

  /** @type {(row: number) => Cursor} */
  cursorOf(row) {
    const event = this.rows[row], isSend = event.has("lost") || event.has("pending") || event.has("begin");
    const lane = this.data.lanes[isSend || event.dest < 0 ? event.src : event.dest];
    return { time: event.at, node: lane?.id, message: event.message, isSend };
  }

  /**
   * Select the row of a cursor's message, or else the last row at its time. Show no row after the time `limit`.
   * @type {(cursor: Cursor, limit: number) => void}
   */
  show({ time, message = -1 }, limit) {
    const { rows } = this, current = rows[this.cursor], count = countUntil(rows, limit, (row) => row.at);
    const isCurrent = current?.at === time && current.message === message;
    const copies = message < 0 || isCurrent ? [] : [...rows.keys()].filter((row) => row < count && rows[row].message === message);
    const own = copies.find((row) => rows[row].at >= time) ?? copies.at(-1);
    const row = isCurrent ? this.cursor : own ?? countUntil(rows, time, (each) => each.at) - 1;
    if (row === this.cursor && count === this.count && this.hasStepped) return;
    Object.assign(this, { count, hasStepped: true });
    this.select(row);
  }

  /** @param {number} row */
  select(row) {
    this.cursor = row;
    this.update();
  }

  get selected() {
    const item = this.layout.items[this.layout.item(this.cursor)];
    return item?.row === this.cursor && !item.fold ? item : null;
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const direction = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.ctrlKey || event.metaKey || event.altKey || event.shiftKey) return;
    if (direction) this.step(direction);
    else if (event.target !== this.svg && ["Enter", " "].includes(event.key)) this.activate(event);
    else return;
    event.preventDefault();
  }

  /** @param {Event} event */
  activate({ target }) {
    const { row, fold } = /** @type {SVGElement?} */ (/** @type {Element} */ (target).closest("[data-row]"))?.dataset ?? {};
    if (fold) {
      for (let each = Number(row); each < Number(fold); each += 1) this.revealed.add(each);
      this.relayout();
      this.render();
    } else if (row) this.visit(Number(row));
  }

  // ---- layout ----

  update() {
    this.relayout();
    this.describe();
    this.scrollToCursor();
    this.render();
  }

  relayout() {
    this.layout = new Layout(this.data, this.shown(), this.window.clientWidth || HIDDEN_WIDTH);
    this.svg.setAttribute("height", this.layout.height);
    this.drawBoxes();
  }

  resize() {
    if (!this.window.clientWidth) return;
    if (this.window.clientWidth !== this.layout.width) return this.update();
    this.scrollToCursor();
    this.redraw();
  }

  scrollToCursor() {
    const { window, selected } = this;
    if (!selected) return;
    const margin = Math.min(60, window.clientHeight / 6);
    window.scrollTop = clamp(selected.end + margin - window.clientHeight, window.scrollTop, selected.top - margin);
  }

  // ---- drawing ----

  describe() {
    const row = this.rows[this.cursor];
    this.detail.hidden = !this.hasStepped;
    if (!row) return this.detail.replaceChildren();
    const heading = make("p", "", make("b", "", row.title), ` at ${(row.at / 1e6).toFixed(6)} s`);
    const body = row.detail === row.title ? "" : make("pre", row.has("message") ? "run-body" : "", row.detail);
    this.detail.replaceChildren(make("div", "run-event", heading, body), ...this.drawBoard());
  }

  // Draw the board for the selected row, unless the diagram already shows it.
  drawBoard() {
    const { board, lanes } = this.data, lines = board && !this.selected?.board.length ? linesAt(board, this.cursor) : [];
    if (!board || !lines.length) return [];
    const apart = clamp(MIN_LANE_GAP, (this.detail.clientWidth - 24 - TIME_WIDTH) / board.lanes.length, MAX_CELL_WIDTH);
    const layout = { text: TIME_WIDTH, apart, lanes: new Map(board.lanes.map((lane, place) => [lane, TIME_WIDTH + apart * (place + 0.5)])) };
    const heads = [...layout.lanes].map(([lane, x]) => text(x, LINE_HEIGHT - 3, lanes[lane].id || lanes[lane].name, "name"));
    const size = { width: TIME_WIDTH + apart * board.lanes.length, height: CELL_HEIGHT * lines.length + LINE_HEIGHT };
    return [svgElement("svg", { class: "run-svg", ...size }, ...heads, ...SHAPES.board(board, this.cursor, lines, LINE_HEIGHT, layout))];
  }

  drawBoxes() {
    const { boxes, data, layout } = this;
    /** @type {number[]} */
    const lanes = [...layout.lanes.keys()];
    boxes.style.cssText = `padding-left: ${layout.text}px; grid-auto-columns: ${layout.apart}px`;
    boxes.classList.toggle("narrow", layout.apart < NARROW_BOX);
    if (this.boxed !== (this.boxed = `${lanes}`)) {
      this.fields = new Map(lanes.map((lane) => [lane, make("div", "run-fields")]));
      boxes.replaceChildren(...[...this.fields].map(([lane, fields]) => {
        const { name, id } = data.lanes[lane], atFault = lane === this.rows[this.failure]?.src;
        const heading = make("div", "run-name", ...[name, id].filter(Boolean).flatMap((part) => [make("span", "", part), " "]));
        heading.title = laneName(data.lanes[lane]) + (atFault ? ", at fault" : "");
        return setAttributes(make("div", atFault ? "run-box at-fault" : "run-box", heading, fields), { "data-lane": lane });
      }));
    }
    this.onBoxes();
  }

  redraw() {
    cancelAnimationFrame(this.frame);
    if (this.layout.items.length > MAX_DRAWN_ROWS) this.frame = requestAnimationFrame(() => this.render());
  }

  // Draw the rows near the viewport, or all rows of a short run.
  render() {
    const { layout, data, rows, window, svg, selected } = this, overscan = layout.items.length > MAX_DRAWN_ROWS ? OVERSCAN : Infinity;
    const top = window.scrollTop - overscan, bottom = window.scrollTop + window.clientHeight + overscan;
    /** @type {any[]} */
    const all = layout.items, items = all.filter((item) => item.end >= top && item.top <= bottom);
    const inFlight = all.filter((item) => !item.fold && item.y >= top && layout.y(rows[item.row].cause) <= bottom);
    const spans = data.spans.filter(([, first, last]) => first < this.count && layout.y(first) <= bottom && (last < 0 || layout.y(last) >= top));
    const marked = items.filter((item) => !item.fold && rows[item.row].has("evidence"));
    const focused = svg.contains(document.activeElement) && document.activeElement;
    let previous = "";
    svg.replaceChildren(...[
      ...marked.map((item) => SHAPES.strip(item, layout, "contradicts")), selected && SHAPES.strip(selected, layout, "here"),
      ...SHAPES.lanes(layout), ...spans.map((span) => SHAPES.span(span, layout)),
      ...inFlight.map((item) => this.withState(SHAPES.tail(rows[item.row], item, layout), item)),
      ...items.flatMap((item) => (data.board && item.board.length ? SHAPES.board(data.board, item.row, item.board, item.bottom + BOX_GAP, layout) : [])),
      ...items.map((item) => {
        const time = item.fold || layout.text < TIME_WIDTH ? "" : (rows[item.row].at / 1e6).toFixed(4).slice(0, 7);
        const element = this.drawRow(item, time === previous ? "" : time);
        previous = time || previous;
        return this.withState(element, item);
      }),
    ].filter(Boolean));
    if (!focused || focused === svg) return;
    /** @type {SVGElement} */ (svg.querySelector(`[data-fold][data-row="${focused.getAttribute("data-row")}"]`) ?? svg).focus({ preventScroll: true });
  }

  /** @type {(element: Element | null, item: Shown) => Element | null} */
  withState(element, item) {
    if (this.hasStepped && item.row > this.cursor) element?.classList.add("future");
    if (item.row === this.cursor && !item.fold) element?.classList.add("selected");
    return element;
  }

  /** @type {(item: any, time: string) => Element} */
  drawRow(item, time) {
    const { layout } = this, row = this.rows[item.row];
    /** @type {Element[][]} */
    const [label = [], ...changes] = item.labels.map(SHAPES.label);
    const button = item.fold && { "data-fold": item.until, tabindex: 0, role: "button", "aria-label": `Show ${item.fold}` };
    return svgElement("g", { class: `row ${item.fold ? "fold" : row.look}`, "data-row": item.row, ...button },
      ...(item.fold ? [] : [svgElement("title", {}, row.title)]), ...(time ? [text(TIME_WIDTH - MARGIN - 4, item.y + 4, time, "time")] : []),
      ...SHAPES.shape(row, item, layout), ...label, ...changes.map((change) => svgElement("g", { class: "change" }, ...change)),
      SHAPES.strip(item, layout, "hit"));
  }
}
