// Makes the diagrams on a page interactive: the reader can expand folds, step through rows, filter and zoom.
// It draws the JSON data next to each static SVG. Text from a run is untrusted, so it is inserted only as text nodes.
//
// Other scripts use `figure.diagram` (`data`, `cursor` and `selectRow`) and fill `.run-fields`, `.run-state` and `.run-ran`.
// The figure dispatches `run-select` after each selection and whenever the boxes above the lanes are replaced.
const MAX_DRAWN_ROWS = 150; // of more rows than this, only those near the viewport are drawn
const OVERSCAN = 400; // pixels that are drawn above and below the viewport
const TIME_SCALE = 480; // initial height in pixels when rows are spaced by time
const HIDDEN_WIDTH = 760; // pixels; the width of a diagram that is not displayed yet
const MIN_VIEW_HEIGHT = 400, MAX_FRAME_HEIGHT = 800, DETAIL_HEIGHT = 70; // pixels
const MIN_PHONE_HEIGHT = 300, FOOTER_HEIGHT = 55; // pixels; a low screen may end above the legend
const NARROW_BOX = 110; // pixels; a narrower box has its ID on a line of its own

let setsOwnHeight = parent !== window; // a frame takes its height from this page, unless it fills the window

const div = (look, ...children) => htmlElement("div", { class: look }, ...children);
const laneName = ({ name, id }) => `${name} ${id}`.trim();

class Row {
  constructor([at, cause, src, dest, look, text, title, detail, key, name, changes = []]) {
    Object.assign(this, { at, cause, src, dest, look, text, title, detail, key, name, changes, looks: new Set(look.split(" ")) });
  }

  has(word) { return this.looks.has(word); }

  get time() { return (this.at / 1e6).toFixed(4).slice(0, 7); }
}

class Diagram {
  constructor(figure) {
    this.figure = figure;
    this.data = JSON.parse(figure.querySelector(".run-data").textContent);
    this.data.rows = this.data.rows.map((row) => new Row(row));
    this.failure = this.data.rows.findLastIndex((row) => row.has("found"));
    if (this.failure >= 0 && "editor" in document.body.dataset) this.data.rows[this.failure].text = "the test fails"; // the page describes it
    this.build();
    figure.diagram = this;
    figure.dataset.live = "";
    this.reset();
    const resize = () => requestAnimationFrame(() => this.resize());
    new ResizeObserver(resize).observe(this.window);
    addEventListener("resize", resize);
  }

  // ---- controls ----

  build() {
    const { figure } = this;
    this.svg = svgElement("svg", {
      class: "run-svg", tabindex: 0, role: "group",
      "aria-label": `Message diagram of ${this.data.title}. Use the arrow keys to step through it.`,
    });
    this.boxes = div("run-boxes");
    this.window = htmlElement("div", { class: "run-window", onscroll: () => this.redraw() }, this.svg);
    this.view = div("run-view", this.boxes, this.window);
    this.detail = htmlElement("div", { class: "run-detail", role: "status", "aria-live": "polite" });
    this.counter = htmlElement("span", { class: "run-counter" });
    this.back = this.button("◂ Back", "Step back", () => this.step(-1));
    this.forward = this.button("Forward ▸", "Step forward", () => this.step(1));
    const start = this.button("Start", "Start at the first event", () => this.selectRow(0));
    this.live = figure.querySelector(".run-live");
    this.live.replaceChildren(
      div("run-controls run-steps", start, this.back, this.forward, this.counter, htmlElement("span", { class: "run-ran" })),
      div("run-stage", this.view, div("run-side", this.detail, div("run-state"))),
    );
    figure.querySelector(".run-more summary").after(this.tools());
    for (const tasks of figure.querySelectorAll(".run-finding [open] pre")) Object.assign(tasks, { className: "run-tasks", tabIndex: 0 });
    this.clipFinding();
    figure.tabIndex = -1; // a click anywhere in the figure directs the arrow keys to it
    const isAlone = figure.matches(".run-main > *") && document.querySelectorAll("figure.run-picture").length === 1;
    (isAlone ? document : figure).addEventListener("keydown", (event) => this.key(event));
    this.svg.addEventListener("click", (event) => this.click(event));
  }

  // On a phone, the style sheet clips a long failure message to leave room for the diagram.
  clipFinding() {
    const finding = this.finding = this.figure.querySelector(".run-finding");
    const expand = () => { finding.classList.remove("clipped"); this.expander.hidden = true; };
    this.expander = htmlElement("button", { type: "button", class: "run-expand", onclick: () => { expand(); this.figure.focus({ preventScroll: true }); } }, "Show the whole message ▾");
    finding?.classList.add("clipped");
    finding?.addEventListener("focusin", expand);
    finding?.after(this.expander);
  }

  button(content, label, act) { return htmlElement("button", { type: "button", "aria-label": label, title: label, onclick: act }, content); }

  tools() {
    const zoom = (factor) => () => { this.scale = clamp(TIME_SCALE / 4, (this.scale || TIME_SCALE) * factor, 4e5); this.update(); };
    this.order = this.button("Space by time", "Space by time", () => { this.scale = this.scale ? 0 : TIME_SCALE; this.update(); });
    return htmlElement("div", { class: "run-controls" },
      this.order, this.button("−", "Zoom out", zoom(0.5)), this.button("+", "Zoom in", zoom(2)),
      this.button("Show all", "Show all", () => this.showAll()),
      this.button("Reset", "Reset the view", () => this.reset()), ...this.filters());
  }

  filters() {
    const { rows, lanes } = this.data;
    const choices = { key: rows.map((row) => row.key), who: lanes.map(laneName), name: rows.map((row) => row.name) };
    return Object.entries(choices).flatMap(([name, found]) => {
      const values = [...new Set(found)].filter(Boolean).sort().slice(0, 300);
      if (values.length < 2) return [];
      const select = htmlElement("select", { onchange: () => { this.filter[name] = select.value; this.update(); } },
        htmlElement("option", { value: "" }, "all"), ...values.map((value) => htmlElement("option", { value }, value)));
      return [htmlElement("label", {}, { key: "key", who: "client or node", name: "type" }[name], select)];
    });
  }

  passes(row) {
    const { key, who, name } = this.filter, { lanes } = this.data;
    const is = (lane) => lane >= 0 && laneName(lanes[lane]) === who;
    return (!key || row.key === key) && (!name || row.name === name) && (!who || is(row.src) || is(row.dest));
  }

  // ---- visible rows ----

  get isFiltered() { return Object.values(this.filter).some(Boolean); }

  // Return the displayed rows. A fold hides the rows from `row` until `until`, and a revealed row splits it.
  shown() {
    const { rows, open, folds } = this.data, items = [];
    if (this.isFiltered) return rows.flatMap((each, row) => (this.passes(each) ? [{ row }] : []));
    folds.forEach((label, number) => {
      const begin = (open[number - 1] ?? -1) + 1, end = open[number] ?? rows.length;
      if (label && begin === end) items.push({ row: begin, until: end, fold: label }); // its events are not in the page
      for (let row = begin; row < end;) {
        let until = row;
        while (label && until < end && !this.revealed.has(until)) until += 1;
        const count = until - row, fold = count === end - begin ? label : `${count.toLocaleString("en")} hidden event${count > 1 ? "s" : ""}`;
        items.push(count ? { row, until, fold } : { row });
        row += count || 1;
      }
      if (number < open.length) items.push({ row: end });
    });
    return items;
  }

  clearFilters() {
    this.filter = { key: "", who: "", name: "" };
    for (const select of this.figure.querySelectorAll(".run-more select")) select.value = "";
  }

  // Return to the first view, which selects the moment of the mistake, or else the failure.
  reset() {
    this.revealed = new Set([this.failure]); // rows that were taken out of their folds
    this.scale = 0; // the height when rows are spaced by time, or 0 for even spacing
    const first = this.data.rows.findIndex((row) => row.has("moment") || row.has("found"));
    this.cursor = first < 0 ? null : first; // the selected row
    this.hasStepped = false;
    this.clearFilters();
    this.relayout();
    this.fit();
    this.window.scrollTop = (this.selected?.y ?? 0) - this.window.clientHeight / 2;
    this.showSelection();
  }

  showAll() {
    this.revealed = new Set(this.data.rows.keys());
    this.clearFilters();
    this.update();
  }

  unfold(element) {
    for (let row = Number(element.dataset.row); row < Number(element.dataset.fold); row += 1) this.revealed.add(row);
    this.relayout();
    this.render();
  }

  // ---- layout ----

  update() {
    this.relayout();
    this.scrollToCursor();
    this.render();
  }

  relayout() {
    this.layout = new Layout(this.data, this.shown(), this.window.clientWidth || HIDDEN_WIDTH, this.scale);
    this.svg.setAttribute("height", this.layout.height);
    this.order.textContent = this.scale ? "Space evenly" : "Space by time";
    this.drawBoxes();
  }

  // Limit the height of the boxes and rows so that the figure fits one screen.
  fit() {
    const { figure, finding, live, view } = this;
    this.expander.hidden = !finding || finding.scrollHeight <= finding.clientHeight + 1;
    const height = setsOwnHeight ? Math.min(screen.height - 100, MAX_FRAME_HEIGHT) : document.documentElement.clientHeight - (figure.closest(".run-page") ? 40 : 70);
    const legend = figure.querySelector(".run-more"), steps = live.firstChild.offsetHeight + 10;
    const room = height - steps - (figure.offsetHeight - live.offsetHeight - legend.offsetHeight + legend.firstChild.offsetHeight);
    const isBeside = view.offsetWidth < live.offsetWidth, fits = this.boxes.offsetHeight + this.layout.height <= room;
    const isPhone = finding && getComputedStyle(finding).maxHeight !== "none";
    const least = isPhone ? clamp(MIN_PHONE_HEIGHT, room + FOOTER_HEIGHT, MIN_VIEW_HEIGHT) : MIN_VIEW_HEIGHT;
    view.style.maxHeight = `${Math.max(room - (isBeside || fits ? 0 : DETAIL_HEIGHT), Math.min(least, height - steps))}px`;
  }

  resize() {
    const { clientWidth, clientHeight } = this.window, size = `${this.live.offsetWidth} ${this.view.offsetWidth} ${!setsOwnHeight && document.documentElement.clientHeight}`;
    if (!clientWidth) return;
    const changed = clientWidth !== this.layout.width || size !== this.size;
    if (changed) this.relayout();
    if (size !== this.size) {
      this.size = size;
      this.live.style.minHeight = this.detail.style.minHeight = "";
      this.fit();
      this.describe();
    }
    if (changed || clientHeight < this.windowHeight) this.scrollToCursor();
    this.windowHeight = this.window.clientHeight;
    if (changed) this.render();
    else this.redraw();
  }

  // ---- stepping ----

  // Select the next or previous event that passes the filters, even if a fold hides it.
  step(direction) {
    const { rows } = this.data;
    let row = this.cursor ?? (direction > 0 ? -1 : rows.length);
    do row += direction; while (rows[row] && !this.passes(rows[row]));
    this.selectRow(rows[row] ? row : this.cursor);
  }

  selectRow(row) {
    if (!this.data.rows[row]) return;
    // The figure never shrinks during a step, because a page that is scrolled to its end would move the buttons.
    for (const each of [this.live, this.detail]) each.style.minHeight = `${each.getBoundingClientRect().height}px`;
    this.cursor = row;
    this.hasStepped = true;
    this.revealed.add(row);
    if (!this.passes(this.data.rows[row])) this.clearFilters();
    if (!this.selected) this.relayout();
    this.showSelection();
  }

  // The displayed row of the selected event, unless a fold or a filter hides it.
  get selected() {
    const item = this.layout.items[this.layout.item(this.cursor)];
    return item?.row === this.cursor && !item.fold ? item : null;
  }

  showSelection() {
    const { cursor } = this, count = this.data.rows.length;
    this.counter.textContent = cursor === null ? `${count} event${count === 1 ? "" : "s"}` : `event ${cursor + 1} of ${count}`;
    this.back.classList.toggle("at-end", cursor === 0);
    this.forward.classList.toggle("at-end", cursor === count - 1);
    this.describe();
    this.notify(); // listeners may change the height of the boxes, so scrolling comes afterward
    this.scrollToCursor();
    this.render();
  }

  notify() { this.figure.dispatchEvent(new CustomEvent("run-select", { bubbles: true })); }

  scrollToCursor() {
    const { window, selected } = this;
    if (!selected) return;
    const margin = Math.min(60, window.clientHeight / 6);
    window.scrollTop = clamp(selected.end + margin - window.clientHeight, window.scrollTop, selected.top - margin);
  }

  describe() {
    const row = this.data.rows[this.cursor];
    this.detail.hidden = !this.hasStepped; // the heading already describes the failure
    if (!row) return;
    const heading = htmlElement("p", {}, htmlElement("b", {}, row.title), ` at ${(row.at / 1e6).toFixed(6)} s`);
    const body = row.detail === row.title ? "" : htmlElement("pre", { class: row.has("message") ? "run-body" : "" }, row.detail);
    this.detail.replaceChildren(div("run-event", heading, body), ...this.board());
  }

  // Draw the board for the selected row, unless the diagram already shows it.
  board() {
    const { board, lanes } = this.data, lines = board && !this.selected?.board.length ? linesAt(board, this.cursor) : [];
    if (!lines.length) return [];
    const apart = clamp(MIN_LANE_GAP, (this.detail.clientWidth - 24 - TIME_WIDTH) / board.lanes.length, MAX_CELL_WIDTH);
    const layout = { text: TIME_WIDTH, apart, lanes: new Map(board.lanes.map((lane, place) => [lane, TIME_WIDTH + apart * (place + 0.5)])) };
    const heads = [...layout.lanes].map(([lane, x]) => text(x, LINE_HEIGHT - 3, lanes[lane].id || lanes[lane].name, "name"));
    const size = { width: TIME_WIDTH + apart * board.lanes.length, height: CELL_HEIGHT * lines.length + LINE_HEIGHT };
    return [svgElement("svg", { class: "run-svg", ...size }, ...heads, ...SHAPES.board(board, this.cursor, lines, LINE_HEIGHT, layout))];
  }

  key(event) {
    const { key, target } = event, direction = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[key];
    if (event.ctrlKey || event.metaKey || event.altKey || event.shiftKey || target.closest("input, select, textarea")) return;
    if (direction) this.step(direction);
    else if (target.dataset.fold && (key === "Enter" || key === " ")) this.unfold(target);
    else return;
    event.preventDefault();
  }

  click(event) {
    const element = event.target.closest("[data-row]");
    if (element?.dataset.fold) this.unfold(element);
    else if (element) this.selectRow(Number(element.dataset.row));
  }

  // ---- drawing ----

  drawBoxes() {
    const { boxes, data, layout } = this, lanes = [...layout.lanes.keys()];
    boxes.style.cssText = `padding-left: ${layout.text}px; grid-auto-columns: ${layout.apart}px`;
    boxes.classList.toggle("narrow", layout.apart < NARROW_BOX);
    if (`${lanes} ${layout.apart}` === this.boxedLanes) return; // the fields' text depends on the width
    this.boxedLanes = `${lanes} ${layout.apart}`;
    boxes.replaceChildren(...lanes.map((lane) => {
      const { name, id } = data.lanes[lane], atFault = lane === data.rows[this.failure]?.src;
      const title = laneName({ name, id }) + (atFault ? ", at fault" : "");
      return htmlElement("div", { class: atFault ? "run-box at-fault" : "run-box", "data-lane": lane },
        htmlElement("div", { class: "run-name", title }, ...[name, id].filter(Boolean).flatMap((part) => [htmlElement("span", {}, part), " "])), div("run-fields"));
    }));
    this.notify();
  }

  redraw() {
    if (this.layout.items.length > MAX_DRAWN_ROWS) this.due ??= requestAnimationFrame(() => { this.due = undefined; this.render(); });
  }

  // Draw the rows near the viewport, or all rows of a short run.
  render() {
    const { layout, data, window, svg, selected } = this, overscan = layout.items.length > MAX_DRAWN_ROWS ? OVERSCAN : Infinity;
    const top = window.scrollTop - overscan, bottom = window.scrollTop + window.clientHeight + overscan;
    const items = layout.items.filter((item) => item.end >= top && item.top <= bottom);
    const inFlight = layout.items.filter((item) => !item.fold && item.y >= top && layout.y(data.rows[item.row].cause) <= bottom);
    const spans = data.spans.filter(([, first, last]) => layout.y(first) <= bottom && (last < 0 || layout.y(last) >= top));
    const marked = items.filter((item) => !item.fold && data.rows[item.row].has("evidence") && item.labels.length);
    const focused = svg.contains(document.activeElement) && document.activeElement;
    let previous = "";
    svg.replaceChildren(...[
      ...marked.map((item) => SHAPES.strip(item, layout, "contradicts")), selected && SHAPES.strip(selected, layout, "here"),
      ...SHAPES.lanes(layout), ...spans.map((span) => SHAPES.span(span, layout)),
      ...inFlight.map((item) => this.withState(SHAPES.tail(data.rows[item.row], item, layout), item)),
      ...items.flatMap((item) => (item.board.length ? SHAPES.board(data.board, item.row, item.board, item.bottom + BOX_GAP, layout) : [])),
      ...items.map((item) => {
        const time = item.fold || !item.labels.length || layout.text < TIME_WIDTH ? "" : data.rows[item.row].time;
        const element = this.row(item, time === previous ? "" : time);
        previous = time || previous;
        return this.withState(element, item);
      }),
    ].filter(Boolean));
    if (focused && focused !== svg) (svg.querySelector(`[data-fold][data-row="${focused.dataset.row}"]`) ?? svg).focus({ preventScroll: true });
  }

  withState(element, item) {
    if (this.hasStepped && item.row > this.cursor) element?.classList.add("future");
    if (item.row === this.cursor && !item.fold) element?.classList.add("selected");
    return element;
  }

  row(item, time) {
    const { layout } = this, row = this.data.rows[item.row], [label = [], ...changes] = item.labels.map(SHAPES.label);
    const button = item.fold && { "data-fold": item.until, tabindex: 0, role: "button", "aria-label": `Show ${item.fold}` };
    return svgElement("g", { class: `row ${item.fold ? "fold" : row.look}`, "data-row": item.row, ...button },
      ...(item.fold ? [] : [svgElement("title", {}, row.title)]), ...(time ? [text(TIME_WIDTH - MARGIN - 4, item.y + 4, time, "time")] : []),
      ...SHAPES.shape(row, item, layout), ...label, ...changes.map((change) => svgElement("g", { class: "change" }, ...change)),
      SHAPES.strip(item, layout, "hit"));
  }
}

// Initialize each diagram once. If that fails, its static SVG remains.
for (const figure of document.querySelectorAll("figure.run-picture:not([data-live])")) {
  try {
    new Diagram(figure);
  } catch (error) {
    delete figure.dataset.live;
    console.error(error);
  }
}

// In an iframe, report the height so that the parent page can resize the frame, and Escape, which shrinks it.
if (parent !== window) {
  new ResizeObserver(() => parent.postMessage({ pictureHeight: document.body.offsetHeight }, "*")).observe(document.body);
  addEventListener("keydown", ({ key }) => key === "Escape" && parent.postMessage({ escape: true }, "*"));
  addEventListener("message", ({ source, data }) => {
    if (source !== parent || typeof data?.fillsWindow !== "boolean") return;
    setsOwnHeight = !document.body.classList.toggle("fills-window", data.fillsWindow);
    dispatchEvent(new Event("resize"));
  });
}
