// The positions of everything in a diagram, by the rules of layout.py. Lengths are in pixels.
import { countUntil } from "../html.js";

export const TIME_WIDTH = 64;
export const MARGIN = 8;
export const CHAR_WIDTH = 7.23;
export const LINE_HEIGHT = 15;
export const CELL_HEIGHT = 18;
export const BOX_GAP = 4;
export const MIN_LANE_GAP = 14;
const ROW_PADDING = 9, NARROW_WIDTH = 520, LINE_NUMBER_WIDTH = 30, MAX_LANE_GAP = 600, LABEL_WIDTH = 460, SYMBOL_ROOM = 16;
const MAX_LINES = 12, WRAP_SLACK = 5;

export const clamp = (least, value, most) => Math.min(Math.max(value, least), most);

// Return the board lines that are visible at a row.
export const linesAt = (board, row) => board.views[countUntil(board.views, row, ([first]) => first) - 1]?.[1] ?? [];

// Break lines as Python's textwrap does.
function wrap(words, characters) {
  const chunks = (words.match(/ +|[^ ]+/g) ?? []).map((chunk) => [...chunk]), lines = [];
  while (chunks.length) {
    if (lines.length && chunks[0][0] === " ") chunks.shift();
    const line = [];
    while (chunks.length && line.length + chunks[0].length <= characters) line.push(...chunks.shift());
    if (chunks[0]?.length > characters) line.push(...chunks[0].splice(0, characters - line.length));
    if (line.some((each) => each !== " ")) lines.push(line.join("").trimEnd());
  }
  if (lines.length > MAX_LINES) lines.splice(MAX_LINES - 1, Infinity, `${[...lines[MAX_LINES - 1]].slice(0, characters - 1).join("")}…`);
  return lines.length ? lines : [""];
}

function makeLabel(words, room, y) {
  const characters = Math.max(Math.trunc(room / CHAR_WIDTH), 1), longest = (texts) => Math.max(...texts.map((each) => [...each].length));
  let lines = wrap(words, characters);
  if (lines.length > 1 && lines.length < MAX_LINES) {
    const even = Math.max(Math.trunc([...words].length / lines.length) + WRAP_SLACK, longest(words.split(" ")));
    const shorter = wrap(words, Math.min(even, characters));
    if (shorter.length === lines.length) lines = shorter;
  }
  return { lines, y, width: longest(lines) * CHAR_WIDTH, bottom: y + LINE_HEIGHT * lines.length };
}

export class Layout {
  // `shown` lists the displayed rows as `{ row, fold }`, where `fold` is the label of hidden events.
  constructor(data, shown, width) {
    const { rows } = data, used = new Set(data.board?.lanes);
    for (const item of shown) if (!item.fold) for (const lane of [rows[item.row].src, rows[item.row].dest]) if (lane >= 0) used.add(lane);
    this.width = width;
    this.text = width >= NARROW_WIDTH ? TIME_WIDTH : data.board ? LINE_NUMBER_WIDTH : 0;
    this.apart = clamp(MIN_LANE_GAP, (width - this.text) / Math.max(used.size, 1), MAX_LANE_GAP);
    this.lanes = new Map([...used].sort((a, b) => a - b).map((lane, place) => [lane, this.text + this.apart * (place + 0.5)]));
    this.items = shown;
    this.items = this.ordered(data);
    this.height = (this.items.at(-1)?.end ?? BOX_GAP) + ROW_PADDING;
  }

  ordered({ rows, spans, board }) {
    const withSpanLabel = new Set(spans
      .filter(([lane, first, last, , , label]) => label && this.lanes.has(lane) && (last < 0 || this.item(last) !== this.item(first)))
      .map(([, first]) => this.item(first)));
    let end = BOX_GAP;
    return this.items.map((item, index) => {
      const placed = this.place(item, rows[item.row], end), lines = !item.fold && board?.rows.includes(item.row) ? linesAt(board, item.row) : [];
      end = placed.bottom + (lines.length ? CELL_HEIGHT * lines.length + ROW_PADDING : 0) + (withSpanLabel.has(index) ? LINE_HEIGHT : 0);
      return { ...placed, board: lines, end };
    });
  }

  place(item, row, top) {
    const middle = (this.text + this.width) / 2;
    if (item.fold) {
      const label = this.centered(item.fold, middle, top + 7, this.width);
      return { ...item, labels: [label], top, y: (label.y + label.bottom) / 2, bottom: label.bottom + 7 };
    }
    const x0 = this.lanes.get(row.src) ?? middle, x1 = this.lanes.get(row.dest) ?? x0, isSymbol = this.lanes.has(row.src) && x0 === x1;
    const beside = isSymbol && this.beside(row.text, x0, top + 5);
    const label = beside || this.centered(row.text, (x0 + x1) / 2, top + 3, Math.max(Math.abs(x1 - x0), LABEL_WIDTH)), labels = [label];
    const y = beside ? (label.y + label.bottom) / 2 : label.bottom + (isSymbol || row.has("found") ? 10 : 5);
    let bottom = beside ? label.bottom + 5 : y + (isSymbol || row.has("found") ? 11 : 8);
    for (const [lane, change] of row.changes) {
      labels.push(this.centered(change, this.lanes.get(lane) ?? x1, bottom + 1, LABEL_WIDTH));
      bottom = labels.at(-1).bottom + 4;
    }
    return { ...item, labels, top, y, bottom };
  }

  centered(words, x, y, room) {
    const left = this.text + MARGIN, right = this.width - MARGIN, label = makeLabel(words, Math.min(room, right - left), y);
    return { ...label, centered: true, x: clamp(left, x - label.width / 2, right - label.width) };
  }

  beside(words, x, y) {
    const left = x - SYMBOL_ROOM - this.text - MARGIN, right = this.width - MARGIN - x - SYMBOL_ROOM;
    const isRight = right >= Math.min([...words].length * CHAR_WIDTH, left), label = makeLabel(words, isRight ? right : left, y);
    return label.lines.length > 2 ? null : { ...label, x: isRight ? x + SYMBOL_ROOM : x - SYMBOL_ROOM - label.width };
  }

  item(row) { return Math.max(countUntil(this.items, row, (item) => item.row) - 1, 0); }

  y(row) { return this.items[this.item(row)]?.y ?? 0; }
}
