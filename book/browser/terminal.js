// The note about tests that a browser cannot run.
import { element, note } from "./dom.js";

/** @param {string[]} names */
export function terminalNote(names) {
  const list = new Intl.ListFormat("en").formatToParts(names);
  const [measure, need] = names.length > 1 ? ["measure", "They need"] : ["measures", "It needs"];
  return note(
    ...list.map(({ type, value }) => (type === "element" ? element("code", "", value) : value)),
    ` ${measure} the memory of a process, which a browser cannot do. ${need} a terminal on Linux, macOS or WSL2.`,
  );
}
