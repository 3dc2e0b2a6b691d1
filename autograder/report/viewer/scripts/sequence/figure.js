// The entry point for a Sequence without the other views: a book's figure with the fields that it names, or a history.
/** @import { Drawing } from "../types.js" */
import { connectFrame } from "../frame.js";
import { countUntil, make, makeButton, setAttributes } from "../html.js";
import { Sequence } from "./sequence.js";

const MIN_VIEW_HEIGHT = 400, MAX_FRAME_HEIGHT = 800, DETAIL_HEIGHT = 70; // pixels
const CHAR_WIDTH = 7.3; // pixels

class Figure {
  /** @param {HTMLElement} figure */
  constructor(figure) {
    this.figure = figure;
    /** @type {Drawing} */
    this.drawing = JSON.parse(this.part(".run-data").textContent ?? "");
    this.sequence = new Sequence(this.drawing, this.part(".run-more summary"), () => this.onStep());
    const { sequence } = this;
    this.back = this.button("◂ Back", "Step back", () => sequence.step(-1));
    this.forward = this.button("Forward ▸", "Step forward", () => sequence.step(1));
    this.counter = make("span", "run-counter");
    this.steps = make("div", "run-controls run-steps", this.button("Start", "Start at the first event", () => sequence.visit(0)), this.back, this.forward, this.counter);
    this.live = this.part(".run-live");
    this.live.replaceChildren(this.steps, sequence.element);
    figure.dataset.live = "";
    figure.tabIndex = -1; // a click anywhere in the figure directs the arrow keys to it
    (figure.matches(".run-main > :only-child") ? document.body : figure).onkeydown = (event) => this.onKey(event);
    sequence.onBoxes = () => this.drawFields();
    sequence.select(sequence.rows.findIndex((row) => row.has("moment") || row.has("found")));
    this.drawCounter();
    this.size = "";
    this.fit();
    sequence.window.scrollTop = (sequence.selected?.y ?? 0) - sequence.window.clientHeight / 2;
    const resize = () => requestAnimationFrame(() => this.fit());
    new ResizeObserver(resize).observe(this.live);
    addEventListener("resize", resize);
  }

  /** @param {string} selector */
  part(selector) {
    return /** @type {HTMLElement} */ (this.figure.querySelector(selector));
  }

  /** @type {(text: string, label: string, action: () => void) => HTMLElement} */
  button(text, label, action) {
    return setAttributes(makeButton(text, action, ""), { "aria-label": label, title: label });
  }

  // Limit the height of the rows so that the figure fits one screen. A frame takes its height from the figure.
  fit() {
    const { figure, live, sequence } = this, legend = this.part(".run-more"), steps = this.steps.offsetHeight + 10;
    const height = parent === window ? document.documentElement.clientHeight - (figure.closest(".run-page") ? 40 : 70) : Math.min(screen.height - 100, MAX_FRAME_HEIGHT);
    if (this.size === (this.size = `${live.offsetWidth} ${height}`)) return;
    live.style.minHeight = sequence.detail.style.minHeight = "";
    sequence.update();
    const room = height - steps - (figure.offsetHeight - live.offsetHeight - legend.offsetHeight + this.part(".run-more summary").offsetHeight);
    const fits = sequence.boxes.offsetHeight + sequence.layout.height <= room;
    sequence.view.style.maxHeight = `${Math.max(room - (fits ? 0 : DETAIL_HEIGHT), Math.min(MIN_VIEW_HEIGHT, height - steps))}px`;
  }

  // The figure never shrinks during a step, because a page that is scrolled to its end would move the buttons.
  onStep() {
    for (const each of [this.live, this.sequence.detail]) each.style.minHeight = `${each.getBoundingClientRect().height}px`;
    this.drawCounter();
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const direction = { ArrowDown: 1, ArrowRight: 1, ArrowUp: -1, ArrowLeft: -1 }[event.key];
    const isOwn = event.defaultPrevented || /** @type {Element} */ (event.target).closest("input, select, textarea");
    if (!direction || isOwn || event.ctrlKey || event.metaKey || event.altKey || event.shiftKey) return;
    this.sequence.step(direction);
    event.preventDefault();
  }

  drawCounter() {
    const { cursor, count } = this.sequence;
    this.counter.textContent = cursor < 0 ? `${count} event${count === 1 ? "" : "s"}` : `event ${cursor + 1} of ${count}`;
    this.back.classList.toggle("at-end", cursor === 0);
    this.forward.classList.toggle("at-end", cursor === count - 1);
  }

  // Before the first step, the fields have their last values.
  drawFields() {
    const { cursor, count, fields: boxes } = this.sequence, row = cursor < 0 ? count : cursor;
    for (const [lane, box] of boxes) {
      box.replaceChildren(...(this.drawing.fields ?? []).filter((field) => field.lane === lane).map(({ label, versions }) => {
        const index = countUntil(versions, row, ([first]) => first) - 1, [since, value] = versions[index] ?? [], old = versions[index - 1]?.[1];
        const isChanged = since === row && old && old !== "down" && value !== "down", both = `${old} → ${value}`;
        const fits = both.length + label.length + 1 <= box.clientWidth / CHAR_WIDTH;
        return make("div", isChanged ? "changed" : "", make("i", "", label), make("span", "", isChanged && fits ? both : value || "–"));
      }));
    }
  }
}

// If this fails, the figure's static SVG remains.
/** @param {HTMLElement} figure */
function initialize(figure) {
  try {
    new Figure(figure);
  } catch (error) {
    figure.removeAttribute("data-live");
    console.error(error);
  }
}

// A page can fold a hundred histories, so each of them waits until it is opened.
for (const figure of document.querySelectorAll("figure.run-picture:not([data-live]):has(> .run-data)")) {
  const start = () => initialize(/** @type {HTMLElement} */ (figure));
  const fold = figure.closest(".run-histories > details:not([open])");
  if (fold) fold.addEventListener("toggle", start, { once: true });
  else start();
}
connectFrame();
