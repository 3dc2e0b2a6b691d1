// The lines of the Log, from a test's table or from a game's recording.
/** @import { Reel } from "../reel.js" */
/** @import { LogTable } from "../types.js" */

/**
 * @typedef {object} LogLine
 * @property {number} time
 * @property {string} node
 * @property {string} column Its column's name, or "" if it spans all columns.
 * @property {string} kind
 * @property {string} group Its filter's name, or "" if it is always shown.
 * @property {string} text
 * @property {number} message A message's number, or -1.
 */
/** @typedef {{lines: LogLine[], columns: string[], groups: string[], notice: string}} LogLines */

export const ROUTINE = "heartbeats, polls and repeats"; // the one filter that is off at first

/** @type {(table: LogTable) => LogLines} */
export function linesOfTable({ columns, groups, notice, delay, node, column, kind, text, message }) {
  let time = 0;
  const lines = delay.map((micros, n) => (
    { time: (time += micros), node: node[n], column: columns[column[n]] ?? "", kind: kind[n], group: groups[kind[n]], text: text[n], message: message[n] }
  ));
  return { lines, columns, groups: [...new Set(Object.values(groups))].filter(Boolean), notice };
}

/** @type {(reel: Reel) => LogLines} */
export function linesOfGame(reel) {
  /** @type {(time: number, address: string, kind: string, group: string, text: string, message?: number) => LogLine} */
  const line = (time, address, kind, group, text, message = -1) => ({ time, node: reel.nameOf(address), column: reel.nameOf(address), kind, group, text, message });
  const lines = [
    ...reel.marks.map((mark) => line(mark.begin, "", "move", "", mark.text)),
    ...reel.recording.prints.map(([time, node, text]) => line(time, node, "print", "output", text)),
    ...reel.flights.flatMap(({ number, src, dest, label, sent, ended, isLost, isRoutine }) => {
      const group = isRoutine ? ROUTINE : "messages", text = `to ${reel.nameOf(dest)}: ${label.description}`;
      return [line(sent, src, "send", group, text, number), ...(isLost ? [line(ended ?? sent, src, "drop", group, text, number)] : [])];
    }),
  ].sort((a, b) => a.time - b.time);
  const columns = [...new Set([...reel.names.values(), ...lines.map((each) => each.column)])].filter(Boolean);
  return { lines, columns, groups: [...(reel.recording.prints.length ? ["output"] : []), "messages", ROUTINE], notice: "" };
}
