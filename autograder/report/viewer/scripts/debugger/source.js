// One of the student's files, with the lines that one call ran and their values.
/** @import { Execution } from "./execution.js" */
/** @import { Navigation, SourceFile, Visit } from "./types.js" */
import { make, setAttributes } from "../html.js";
import { pathThrough } from "./execution.js";
import { drawValues } from "./values.js";

const CONTINUES = /^\s*(else|finally)\s*:/; // Python reports nothing for such a line
const MARGIN = 54; // pixels that stay visible around the current line

/** @type {(line: string) => number} */
const indentOf = (line) => line.length - line.trimStart().length;

export class Source {
  constructor() {
    this.element = setAttributes(make("div", "debug-source"), { role: "group", "aria-label": "Source", tabindex: 0 });
    /** @type {Execution | undefined} */
    this.execution = undefined;
    /** @type {Navigation | undefined} */
    this.navigation = undefined;
    /** @type {SourceFile | undefined} */
    this.file = undefined;
    /** @type {HTMLElement[]} */
    this.lines = [];
    /** @type {HTMLElement[]} The lines that have marks, and the rows of values. */
    this.marked = [];
    /** @type {{top: HTMLElement, line: HTMLElement} | undefined} The `def` and the current line. */
    this.place = undefined;
    this.width = 0;
    // Lines wrap, so their positions are known only once the panel has its width.
    new ResizeObserver(() => this.width === (this.width = this.element.clientWidth) || this.reveal(false)).observe(this.element);
  }

  /** @type {(execution: Execution, navigation: Navigation, selectLine: (file: SourceFile, line: number) => void) => void} */
  load(execution, navigation, selectLine) {
    Object.assign(this, { execution, navigation });
    this.file = undefined;
    this.element.replaceChildren();
    this.element.onclick = ({ target }) => {
      const line = /** @type {HTMLElement} */ (target).closest(".debug-line");
      if (line && this.file && getSelection()?.isCollapsed !== false) selectLine(this.file, this.lines.indexOf(/** @type {HTMLElement} */ (line)) + 1);
    };
  }

  /** @param {SourceFile} file */
  showFile(file) {
    if (file === this.file) return;
    this.file = file;
    this.marked = [];
    const changed = new Set(file.changed);
    this.lines = file.lines.map((text, n) => {
      const number = make("span", changed.has(n + 1) ? "debug-number is-changed" : "debug-number", String(n + 1));
      const indent = indentOf(text), code = make("code", "", make("span", "debug-indent", text.slice(0, indent)), text.slice(indent));
      code.style.setProperty("--indent", String(indent + 4));
      return make("div", "debug-line", number, code);
    });
    this.element.replaceChildren(make("div", "", ...this.lines));
  }

  /**
   * Show a file with the call of a visit, if that is in it.
   * @type {(file: SourceFile, visit: Visit | undefined) => void}
   */
  draw(file, visit) {
    const hadFocus = this.element.contains(document.activeElement);
    this.showFile(file);
    for (const each of this.marked.splice(0)) {
      if (each.matches(".debug-values")) each.remove();
      else each.className = "debug-line";
    }
    if (hadFocus) this.element.focus({ preventScroll: true });
    if (visit?.call?.file !== file) return;
    for (const each of new Map(visit.call.visits.map((one) => [one.first, one])).values()) this.mark(each, "has-run");
    for (const each of pathThrough(visit)) this.addValues(each, each === visit ? "is-current" : each.step === visit.step ? "is-in-step" : "is-in-path");
    const top = this.lines[visit.call.first - 1], isSameFunction = top === this.place?.top;
    this.place = { top, line: this.lines[visit.last - 1] };
    this.reveal(isSameFunction);
  }

  /** @type {(visit: Visit, look: string) => void} */
  mark({ first, last }, look) {
    const start = CONTINUES.test(this.file?.lines[first - 2] ?? "") && look === "has-run" ? first - 2 : first - 1;
    for (const line of this.lines.slice(start, last)) {
      line.classList.add(look);
      this.marked.push(line);
    }
  }

  /** @type {(visit: Visit, look: string) => void} */
  addValues(visit, look) {
    this.mark(visit, look);
    const values = this.execution && this.navigation ? drawValues(visit, this.execution, this.navigation) : [];
    if (!values.length) return;
    const row = make("div", `debug-values ${look}`, ...values), text = this.file?.lines[visit.first - 1] ?? "";
    row.style.setProperty("--indent", String(Math.min(indentOf(text), 16) + 4));
    this.lines[visit.last - 1].after(row);
    this.marked.push(row);
  }

  /**
   * Show the current line, and as much as fits of the function above it.
   * @param {boolean} mayStay Whether a line that is visible already stays where it is.
   */
  reveal(mayStay) {
    const { element, place } = this;
    if (!place?.line.isConnected) return;
    const { top, line } = place, room = element.clientHeight;
    const bottom = line.offsetTop + line.offsetHeight + MARGIN;
    if (mayStay && line.offsetTop >= element.scrollTop + MARGIN && bottom <= element.scrollTop + room) return;
    element.scrollTop = Math.min(Math.max(top.offsetTop - MARGIN / 2, bottom + MARGIN - room), line.offsetTop);
  }

  /** @param {number} line */
  showLine(line) {
    const element = this.lines[line - 1];
    element.classList.add("is-chosen");
    this.marked.push(element);
    const distance = element.offsetTop - this.element.scrollTop;
    if (distance < 0 || distance > this.element.clientHeight - element.offsetHeight) this.element.scrollTop = element.offsetTop - this.element.clientHeight / 2;
  }
}
