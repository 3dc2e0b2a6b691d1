// The panel for the selection: a node's own fields and timers, or a message with the buttons that drop and hold it.
/** @import { Reel } from "./reel.js" */
/** @import { Actor, Flight, Inspection } from "./types.js" */
import { formatTime, make, makeButton, setAttributes, setChildren, setEnabled, setText } from "./html.js";
import { isHeld, isUnderway, valueAt } from "./reel.js";

const MAX_TIMERS = 3;
const RECENT = 6_000; // microseconds for which a field is highlighted after a change

/** @type {(micros: number) => string} */
const formatDelay = (micros) => (micros < 1e6 ? `${Math.max(0, micros / 1e3).toFixed(0)} ms` : `${(micros / 1e6).toFixed(1)} s`);

export class Inspector {
  /** @param {{close: () => void, moveMessage: (verb: string) => void}} actions */
  constructor(actions) {
    this.title = make("b");
    this.detail = make("span", "play-detail");
    this.drop = makeButton("Drop", () => actions.moveMessage("drop"));
    this.holdVerb = "hold";
    this.hold = makeButton("Hold", () => actions.moveMessage(this.holdVerb));
    this.timers = make("div", "play-timers");
    this.fields = make("div", "play-values");
    const heading = make("div", "play-bar", this.title, this.detail, this.drop, this.hold, makeButton("Close", actions.close));
    this.element = setAttributes(make("div", "play-inspector", heading, this.timers, this.fields), { role: "group", "aria-label": "Selection" });
    /** @type {Map<string, HTMLElement>} */
    this.lines = new Map();
  }

  /** @type {(flight: Flight, reel: Reel, time: number, canMove: boolean) => void} */
  drawMessage(flight, reel, time, canMove) {
    const hasEnded = flight.sent <= time && !isUnderway(flight, time);
    const fate = hasEnded ? ` (${flight.isLost ? "lost" : "arrived"} at ${formatTime(flight.ended ?? 0)})` : "";
    this.drawHeading(reel.routeOf(flight), flight.label.description + fate, canMove);
    this.holdVerb = isHeld(flight, time) ? "release" : "hold";
    setText(this.hold, isHeld(flight, time) ? "Release" : "Hold");
    for (const button of [this.drop, this.hold]) setEnabled(button, isUnderway(flight, time));
    for (const list of [this.timers, this.fields]) setChildren(list, []);
  }

  /**
   * Draw a node. `state` is a sentence as long as its fields are unknown.
   * @type {(actor: Actor, state: Inspection | string, time: number) => void}
   */
  drawNode(actor, state, time) {
    const { fields, timers, notice } = typeof state === "string" ? { fields: [], timers: [], notice: state } : state;
    const pending = timers.flatMap(([name, track]) => {
      const due = valueAt(track, time);
      return due === null ? [] : [{ name, due }];
    }).sort((a, b) => a.due - b.due);
    const values = fields.flatMap(([name, track]) => {
      const value = valueAt(track, time);
      return value === null ? [] : [this.drawLine(name, name, value, value !== valueAt(track, time - RECENT))];
    });
    const nothing = values.length ? "It has no timer." : "It has no fields and no timer now.";
    this.drawHeading(`${actor.id}: ${actor.status}`, notice || (pending.length ? "" : nothing), false);
    setChildren(this.timers, pending.slice(0, MAX_TIMERS).map(({ name, due }, n) => (
      this.drawLine(`timer ${n}`, `${n ? "then" : "next timer"} in ${formatDelay(due - time)}`, name, false)
    )));
    setChildren(this.fields, values);
  }

  /** @type {(title: string, detail: string, hasMoves: boolean) => void} */
  drawHeading(title, detail, hasMoves) {
    setText(this.title, title);
    setText(this.detail, detail);
    this.drop.hidden = this.hold.hidden = !hasMoves;
  }

  /** @type {(key: string, name: string, value: string, isNew: boolean) => HTMLElement} */
  drawLine(key, name, value, isNew) {
    const line = this.lines.get(key) ?? make("div", "", make("span"), make("span"));
    this.lines.set(key, line);
    setText(line.children[0], name);
    setText(line.children[1], value);
    return setAttributes(line, { class: `${isNew ? "is-new" : ""} ${name.length + value.length > 44 ? "is-long" : ""}` });
  }
}
