// The selected message of a game, with the buttons that drop and hold it.
/** @import { Reel } from "./reel.js" */
/** @import { Flight } from "./types.js" */
import { formatTime, make, makeButton, setAttributes, setEnabled, setText } from "./html.js";
import { isHeld, isUnderway } from "./reel.js";

export class MessageBar {
  /** @param {{close: () => void, moveMessage: (verb: string) => void}} actions */
  constructor(actions) {
    this.title = make("b");
    this.detail = make("span", "play-detail");
    this.drop = makeButton("Drop", () => actions.moveMessage("drop"));
    this.holdVerb = "hold";
    this.hold = makeButton("Hold", () => actions.moveMessage(this.holdVerb));
    this.element = make("div", "play-bar play-message", this.title, this.detail, this.drop, this.hold, makeButton("Close", actions.close));
    setAttributes(this.element, { role: "group", "aria-label": "Selected message" }).hidden = true;
  }

  /** @type {(flight: Flight, reel: Reel, time: number, canMove: boolean) => void} */
  draw(flight, reel, time, canMove) {
    const hasEnded = flight.sent <= time && !isUnderway(flight, time);
    const fate = hasEnded ? ` (${flight.isLost ? "lost" : "arrived"} at ${formatTime(flight.ended ?? 0)})` : "";
    setText(this.title, reel.routeOf(flight));
    setText(this.detail, flight.label.description + fate);
    this.holdVerb = isHeld(flight, time) ? "release" : "hold";
    setText(this.hold, isHeld(flight, time) ? "Release" : "Hold");
    for (const button of [this.drop, this.hold]) setEnabled(button, isUnderway(flight, time)).hidden = !canMove;
  }
}
