// The state below the stage, such as Raft's logs. Chips with a column line up under its number.
/** @import { Row } from "./types.js" */
import { looks, make, makeChip, setAttributes, setChildren } from "./html.js";

const MIN_COLUMNS = 10; // so that a short log does not look like a full one

/** @type {(title: string, rows: Row[]) => HTMLElement[]} */
function drawGrid(title, rows) {
  const placed = rows.flatMap((row) => row.chips ?? []).flatMap(({ column, span = 1 }) => (column === undefined ? [] : [column, column + span - 1]));
  const first = Math.min(rows[0].first ?? 1, ...placed), count = Math.max(MIN_COLUMNS, Math.max(...placed) - first + 1);
  const numbers = placed.length ? Array.from({ length: count }, (_, n) => make("small", "", String(first + n))) : [];
  const heading = make("div", "play-heading", make("small", "play-name", title), ...numbers);
  return [heading, ...rows.map(({ label, chips = [], look }) => {
    const cells = chips.map((chip) => {
      const cell = makeChip(chip);
      if (chip.column !== undefined) cell.style.gridColumn = `${chip.column - first + 2} / span ${chip.span ?? 1}`;
      return cell;
    });
    const contents = placed.length ? cells : [make("div", "play-chips", ...cells)];
    return make("div", `play-row ${looks(look)}`, make("b", "play-name", label), ...contents);
  })];
}

export class Tables {
  constructor() {
    this.element = make("div", "play-tables");
    /** @type {Map<string, {element: HTMLElement, rows: Row[]}>} */
    this.drawn = new Map();
  }

  /** @param {Row[]} all */
  draw(all) {
    const titles = [...new Set(all.map((row) => row.table))];
    setChildren(this.element, titles.map((title) => this.drawTable(title, all.filter((row) => row.table === title))));
  }

  /** @type {(title: string, rows: Row[]) => HTMLElement} */
  drawTable(title, rows) {
    const before = this.drawn.get(title);
    if (before?.rows.length === rows.length && rows.every((row, n) => row === before.rows[n])) return before.element;
    const element = before?.element ?? setAttributes(make("div", "play-table"), { role: "group", "aria-label": title, tabindex: 0 });
    const [heading, ...others] = drawGrid(title, rows), columns = heading.children.length - 1;
    element.replaceChildren(heading, ...others);
    element.style.gridTemplateColumns = columns ? `max-content repeat(${columns}, minmax(max-content, 1fr))` : "max-content minmax(0, 1fr)";
    // Keep the newest entries in view.
    const right = Math.max(0, ...[...element.querySelectorAll(".play-row > :last-child")].map((cell) => cell.getBoundingClientRect().right));
    element.scrollLeft += right - element.getBoundingClientRect().right;
    this.drawn.set(title, { element, rows });
    return element;
  }
}
