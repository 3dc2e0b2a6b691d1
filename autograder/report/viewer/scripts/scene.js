// The picture of one moment: actors, messages, narration and tables.
/** @import { ActorActions, Mode } from "./actors.js" */
/** @import { Reel } from "./reel.js" */
/** @import { Flight } from "./types.js" */
import { Actors } from "./actors.js";
import { formatTime, looks, make, makeSvg, setAttributes, setText } from "./html.js";
import { Packets } from "./packets.js";
import { Tables } from "./tables.js";

/** @typedef {{actor: string, message: number}} Selection */

/** @type {Record<string, string>} By the kind of stop. */
const WAYS_OUT = {
  failure: "After you edit your code, the same moves run again.",
  stub: "Write it, or rewind.",
  limit: "Rewind, or press Reset.",
  error: "Rewind, or press Reset.",
};

export class Scene {
  /** @param {{selectActor: (id: string) => void, selectMessage: (flight: Flight) => void, move: ActorActions["move"], redraw: () => void}} actions */
  constructor({ selectActor, selectMessage, move, redraw }) {
    this.actors = new Actors({ select: selectActor, move });
    this.packets = new Packets(selectMessage);
    this.tables = new Tables();
    const wires = setAttributes(makeSvg("svg", "play-wires"), { "aria-hidden": true });
    wires.append(this.actors.links, this.packets.trails);
    const area = make("div", "play-area", wires, this.actors.element, this.packets.element);
    this.stage = make("div", "play-stage", area);
    this.when = make("small");
    this.words = make("span", "", "Starting your code…");
    this.said = make("div", "play-said", this.words, this.when);
    this.legend = make("div", "play-legend");
    this.elements = [this.stage, this.said, this.tables.element, this.legend];
    new ResizeObserver(() => {
      this.packets.size = { width: area.clientWidth, height: area.clientHeight };
      redraw();
    }).observe(area);
  }

  /**
   * Draw a moment. `opening` is the narration until something happens.
   * @type {(reel: Reel, time: number, rate: number, selection: Selection, mode: Mode, opening: string) => void}
   */
  draw(reel, time, rate, selection, mode, opening) {
    const { stop, end, height, legend } = reel.recording, actors = reel.actorsAt(time);
    this.stage.style.setProperty("--height", `${height}px`);
    this.actors.draw(actors, selection.actor, mode);
    this.packets.draw(reel, time, rate, actors, selection.message);
    this.tables.draw(reel.rowsAt(time));
    setText(this.legend, legend);
    if (stop && time >= end) this.say(mode === "watching" ? stop.headline : `${stop.headline} ${WAYS_OUT[stop.kind]}`, undefined, "stopped");
    else this.narrate(reel, time, rate === 0, opening);
  }

  /**
   * Show the latest sentences. While time stands still, a later message takes their place, so that each event has its words.
   * @type {(reel: Reel, time: number, isStill: boolean, opening: string) => void}
   */
  narrate(reel, time, isStill, opening) {
    const [flight, ...others] = isStill ? reel.unnarratedAt(time) : [];
    const sentences = reel.sentencesAt(time), last = sentences.at(-1);
    if (flight) {
      const more = others.length ? ` (and ${others.length} more)` : "";
      this.say(`${reel.routeOf(flight)}: ${flight.label.description}${more}`, flight.sent, "");
    } else if (last) {
      const words = sentences.map(([, text]) => (/[.?]$/.test(text) ? text : `${text}.`)).join(" ");
      this.say(words, last[0], sentences.some(([, , look]) => look === "goal") ? "goal" : last[2]);
    } else this.say(opening, undefined, "");
  }

  /** @type {(words: string, time: number | undefined, look: string) => void} */
  say(words, time, look) {
    setText(this.words, words);
    setText(this.when, time === undefined ? "" : formatTime(time));
    setAttributes(this.said, { class: `play-said ${looks(look)}` });
  }
}
