// The shapes of a diagram, as svg.py draws them. Text from a run is untrusted, so it is inserted only as text nodes.
import { CELL_HEIGHT, CHAR_WIDTH, LINE_HEIGHT, MARGIN, TIME_WIDTH } from "./layout.js";

export const MAX_CELL_WIDTH = 90; // pixels
const MAX_TAIL_WIDTH = 40, MAX_LINE_NAME = 7; // pixels, characters
const LOST_FRACTION = 0.7;
const SPAN_WIDTHS = { operation: 9, holds: 3, band: 17, reign: 17, term: 5 };
const SYMBOLS = {
  start: "m-4 -5l9 5l-9 5z", crash: "m-5 -5l10 10m0 -10l-10 10", found: "m-8 0a8 8 0 1 0 16 0a8 8 0 1 0 -16 0m8 -4.5v5m0 2.5v1.5",
  file: "m-4 -4h8v8h-8z", disk: "m-4 -4h8v8h-8z", operation: "m-4 0a4 4 0 1 0 8 0a4 4 0 1 0 -8 0",
  mark: "m0 -5l5 5l-5 5l-5 -5z",
};

const fixed = (number) => number.toFixed(1);

export function svgElement(name, attributes = {}, ...children) {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
  element.append(...children);
  return element;
}

const path = (d, look) => svgElement("path", look ? { class: look, d } : { d });
export const text = (x, y, content, look) => svgElement("text", { ...(look && { class: look }), x: fixed(x), y: fixed(y) }, content);

export const SHAPES = {
  strip: (item, layout, look) => path(`M0 ${fixed(item.top)}H${layout.width}V${fixed(item.bottom)}H0z`, look),

  lanes: (layout) => [...layout.lanes.values()].map((x) => path(`M${fixed(x)} 0V${fixed(layout.height)}`, "life")),

  span([lane, first, last, look, title, label], layout) {
    if (!layout.lanes.has(lane) || !layout.items.length) return null;
    const y0 = layout.y(first), y1 = last < 0 ? layout.height : layout.y(last);
    if (y0 === y1) return null;
    const width = SPAN_WIDTHS[look.split(" ")[0]], x = layout.lanes.get(lane) - width / 2 + (look === "holds" ? width + 4 : 0);
    const d = `M${fixed(x)} ${fixed(y1)}V${fixed(y0)}h${width}V${fixed(y1)}${last < 0 ? "" : "z"}`;
    const content = label ? [text(x + (look === "holds" ? width + 4 : width / 2), layout.items[layout.item(first)].end - 3, label, "label")] : [];
    return svgElement("g", { class: `lasts ${look}` }, svgElement("title", {}, title), path(d), ...content);
  },

  board({ name, cells }, row, lines, top, layout) {
    const middles = new Map(lines.map((line, place) => [line, top + CELL_HEIGHT * (place + 0.5)]));
    const lineName = (line) => (layout.text < TIME_WIDTH || `${name} ${line}`.length > MAX_LINE_NAME ? `${line}` : `${name} ${line}`);
    const visible = cells.filter(([lane, line, first, last]) => first <= row && (last < 0 || row < last) && middles.has(line) && layout.lanes.has(lane));
    return [
      ...[...middles].map(([line, y]) => text(Math.max(layout.text - MARGIN - 4, 24), y + 4, lineName(line), "time")),
      ...visible.map(([lane, line, , , look, words, short]) => SHAPES.cell(look, words, short, layout.lanes.get(lane), middles.get(line), layout.apart - 4)),
    ];
  },

  cell(look, words, short, x, y, room) {
    const width = Math.min(room, MAX_CELL_WIDTH), content = [...words].length * CHAR_WIDTH < width ? words : short;
    const d = `M${fixed(x - width / 2)} ${fixed(y - CELL_HEIGHT / 2 + 1)}h${fixed(width)}v${CELL_HEIGHT - 2}h${fixed(-width)}z`;
    return svgElement("g", { class: `cell ${look}` }, path(d), text(x, y + 4, content));
  },

  label({ lines, x, y, width, bottom, centered }) {
    const across = fixed(width), down = fixed(bottom - y - 6);
    return [
      path(`M${fixed(x)} ${fixed(y - 1)}h${across}q4 0 4 4v${down}q0 4 -4 4h-${across}q-4 0 -4 -4v-${down}q0 -4 4 -4z`, "backing"),
      ...lines.map((line, n) => text(centered ? x + width / 2 : x, y + 11.5 + LINE_HEIGHT * n, line, centered && "centered")),
    ];
  },

  shape(row, item, layout) {
    if (item.fold || !layout.lanes.has(row.src)) {
      const across = path(`M${layout.text} ${fixed(item.y)}H${layout.width}`, item.fold ? "folded" : "through");
      if (item.fold || !row.has("found")) return [across];
      return [across, path(`M${fixed(layout.text + 10)} ${fixed(item.y)}${SYMBOLS.found}`, "symbol")];
    }
    const x0 = layout.lanes.get(row.src), x1 = layout.lanes.get(row.dest) ?? x0;
    if (x0 !== x1) return SHAPES.arrow(row, x0 + SHAPES.tailWidth(row, item, layout), x1, item.y, layout.apart);
    const kind = [...row.look.split(" ").reverse(), "mark"].find((word) => Object.hasOwn(SYMBOLS, word));
    return [path(`M${fixed(x0)} ${fixed(item.y)}${SYMBOLS[kind]}`, "symbol")];
  },

  tailWidth(row, item, layout) {
    const direction = Math.sign(layout.lanes.get(row.dest) - layout.lanes.get(row.src));
    const hasTail = direction && layout.item(item.row) - layout.item(row.cause) >= (row.has("late") ? 1 : 2);
    return hasTail ? direction * Math.min(layout.apart / 4, MAX_TAIL_WIDTH) : 0;
  },

  tail(row, item, layout) {
    const width = SHAPES.tailWidth(row, item, layout);
    if (!width) return null;
    const x = layout.lanes.get(row.src), start = `M${fixed(x)} ${fixed(layout.y(row.cause))}`, y = fixed(item.y);
    return svgElement("g", { class: `tail ${row.look}` }, path(`${start}Q${fixed(x + width / 2)} ${y} ${fixed(x + width)} ${y}`), path(`${start}h0`, "sent"));
  },

  arrow(row, x0, x1, y, apart) {
    const breaks = row.has("lost") || row.has("pending"), direction = Math.sign(x1 - x0), angle = Math.atan2(0, direction);
    if (breaks) x1 -= direction * (1 - LOST_FRACTION) * apart;
    const parts = [path(`M${fixed(x0)} ${fixed(y)}L${fixed(x1)} ${fixed(y)}`)];
    if (row.has("lost")) parts.push(path(`M${fixed(x1 - 5)} ${fixed(y - 5)}l10 10m0 -10l-10 10`, "head"));
    else parts.push(path(SHAPES.arrowhead(x1, y, angle) + (row.has("request") ? "z" : ""), "head"));
    if (row.has("copy")) parts.push(path(SHAPES.arrowhead(x1 - 7 * direction, y, angle), "head"));
    return parts;
  },

  arrowhead(x, y, angle) {
    const [left, right] = [-0.4, 0.4].map((turn) => `${fixed(x - 9 * Math.cos(angle + turn))} ${fixed(y - 9 * Math.sin(angle + turn))}`);
    return `M${left}L${fixed(x)} ${fixed(y)}L${right}`;
  },
};
