// The folded list of the messages and prints so far. Routine messages are only counted.
/** @import { Reel } from "./reel.js" */
import { formatTime, make, setAttributes, setText } from "./html.js";
import { countUntil, isHeld, isUnderway } from "./reel.js";

const MAX_LINES = 200;

/** @typedef {{time: number, route: string, text: string, fate: string, routine?: number}} ListLine */

/** @type {(reel: Reel, time: number) => ListLine[]} */
function linesUntil(reel, time) {
  /** @type {ListLine[]} */
  const lines = [];
  for (const flight of reel.flights.slice(0, countUntil(reel.flights, time, (each) => each.sent))) {
    const last = lines.at(-1), underway = isHeld(flight, time) ? "held" : "in flight";
    const fate = isUnderway(flight, time) ? underway : flight.isLost ? "lost" : "";
    if (!flight.isRoutine) lines.push({ time: flight.sent, route: reel.routeOf(flight), text: flight.label.description, fate });
    else if (last?.routine) last.text = `${++last.routine} heartbeats, polls or repeats`;
    else lines.push({ time: flight.sent, route: "", text: "1 heartbeat, poll or repeat", fate: "", routine: 1 });
  }
  for (const [when, node, text] of reel.recording.prints) {
    if (when <= time) lines.push({ time: when, route: node && `${reel.nameOf(node)} prints`, text, fate: "" });
  }
  for (const mark of reel.marks) if (mark.begin <= time) lines.push({ time: mark.begin - 0.5, route: "move", text: mark.text, fate: "" });
  return lines.sort((a, b) => a.time - b.time);
}

export class MessageList {
  /** @param {() => void} redraw */
  constructor(redraw) {
    this.title = make("span");
    this.lastMove = make("b");
    this.lines = setAttributes(make("div", "play-lines"), { role: "group", "aria-label": "Messages", tabindex: 0 });
    this.element = make("details", "play-log", make("summary", "", this.title, this.lastMove), this.lines);
    this.element.hidden = true;
    this.element.ontoggle = redraw;
    this.drawn = "";
  }

  /** @type {(reel: Reel, time: number, isLive: boolean) => void} */
  draw(reel, time, isLive) {
    this.element.hidden = false;
    const made = countUntil(reel.marks, time, (mark) => mark.begin);
    setText(this.title, isLive ? "Messages and prints" : "Messages");
    setText(this.lastMove, made ? `Move ${made}: ${reel.marks[made - 1].text}` : "No move yet");
    if (!this.element.open) return;
    const all = linesUntil(reel, time), lines = all.slice(-MAX_LINES), contents = JSON.stringify(lines);
    if (contents === this.drawn) return;
    this.drawn = contents;
    const note = all.length > MAX_LINES ? "Rewind to see earlier lines." : all.length ? "" : "No messages yet.";
    this.lines.replaceChildren(note, ...lines.map(({ time: when, route, text, fate, routine }) => (
      make("div", routine ? "is-routine" : fate === "lost" ? "is-lost" : "", ...[formatTime(Math.ceil(when)), route, text, fate].map((cell) => make("span", "", cell)))
    )));
    this.lines.scrollTop = this.lines.scrollHeight;
  }
}
