// The note about tests that a browser cannot run.
import { element, link, note } from "./dom.js";

export const installLink = (/** @type {string} */ text) => Object.assign(link(text, "gossip_begin.html#install"), { target: "_blank" });

/** @param {string[]} names */
export function terminalNote(names) {
  const list = new Intl.ListFormat("en").formatToParts(names);
  const [measure, need] = names.length > 1 ? ["measure", "They need"] : ["measures", "It needs"];
  return note(
    ...list.map(({ type, value }) => (type === "element" ? element("code", "", value) : value)),
    ` ${measure} the memory of a process, which a browser cannot do. ${need} `,
    installLink("the course on your computer"), ", with Linux, macOS or WSL2.",
  );
}
