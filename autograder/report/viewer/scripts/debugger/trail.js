// The links that the reader has followed, from the rejected event backward.
/** @import { Visit } from "./types.js" */
import { formatTime, make, makeButton, setAttributes, setEnabled } from "../html.js";
import { makeLink } from "./values.js";

/** @typedef {{words: string, visit: Visit, from?: Visit}} Stop `from` is where the reader was when they followed the link. */

/** @type {(visit: Visit) => string} */
const placeOf = ({ call, first, step }) => (call ? `${call.name}, line ${first}` : `${step.node}, ${formatTime(step.begin)}`);

export class Trail {
  /** @param {(visit: Visit) => void} go */
  constructor(go) {
    this.go = go;
    /** @type {Stop[]} */
    this.stops = [];
    /** @type {Stop[]} */
    this.openings = [];
    this.backButton = makeButton("Back", () => this.back(), "debug-button");
    this.backButton.title = "Undo the last link (Backspace)";
    this.hint = make("span", "debug-quiet");
    this.list = make("ol");
    const heading = make("div", "debug-bar", make("b", "", "How you got here"), this.hint, this.backButton);
    this.element = setAttributes(make("div", "debug-trail", heading, this.list), { role: "group", "aria-label": "How you got here" });
  }

  /** @type {(openings: Stop[], first?: Stop) => void} */
  start(openings, first = openings[0]) {
    this.openings = openings;
    this.stops = first ? [first] : [];
    this.draw();
  }

  /** @param {Stop} stop */
  add(stop) {
    this.stops.push(stop);
    this.draw();
  }

  back() {
    const from = this.stops.at(-1)?.from;
    if (from) this.cut(this.stops.length - 1, from);
  }

  /** @type {(length: number, visit: Visit) => void} */
  cut(length, visit) {
    this.stops.length = length;
    this.draw();
    this.go(visit);
  }

  draw() {
    const { stops, list } = this, hadFocus = list.contains(document.activeElement), isFresh = stops.length < 2;
    /** @type {(stop: Stop, look: string, action: () => void) => HTMLElement} */
    const row = ({ words, visit }, look, action) => make("li", look, makeLink(words, words, action), make("span", "debug-quiet", placeOf(visit)));
    const others = isFresh ? this.openings.filter((each) => each !== stops[0]) : [];
    list.replaceChildren(
      ...stops.map((stop, n) => row(stop, n === stops.length - 1 ? "is-last" : "", () => this.cut(n + 1, stop.visit))),
      ...others.map((stop) => row({ ...stop, words: `Or begin where ${stop.words}` }, "", () => {
        this.start(this.openings, stop);
        this.go(stop.visit);
      })),
    );
    list.scrollTop = isFresh ? 0 : list.scrollHeight;
    this.hint.textContent = isFresh ? "Select a value to see where it came from." : "";
    setEnabled(this.backButton, Boolean(stops.at(-1)?.from));
    if (hadFocus) this.backButton.focus({ preventScroll: true });
  }
}
