// The picture of one moment: actors, messages, narration and tables.
/** @import { Reel } from "./reel.js" */
/** @import { Flight } from "./types.js" */
import { Actors } from "./actors.js";
import { formatTime, looks, make, makeSvg, setAttributes, setText } from "./html.js";
import { Packets } from "./packets.js";
import { Tables } from "./tables.js";

/**
 * @typedef {object} Selection
 * @property {string} actor
 * @property {number} message
 * @property {number} [time] The moment at which the message is the cursor's, and is drawn even if it is not underway.
 * @property {boolean} [isSend] Whether the cursor is at its sending.
 */

/** @type {Record<string, string>} By the kind of stop. */
const WAYS_OUT = {
  failure: "After you edit your code, the same moves run again.",
  stub: "Write it, or rewind.",
  limit: "Rewind, or press Reset.",
  error: "Rewind, or press Reset.",
};

/** @type {(text: string) => string} */
const asSentence = (text) => (/[.?]$/.test(text) ? text : `${text}.`);

export class Scene {
  /** @param {{selectActor: (id: string) => void, selectMessage: (flight: Flight) => void, redraw: () => void}} actions */
  constructor({ selectActor, selectMessage, redraw }) {
    this.actors = new Actors(selectActor);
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
    this.account = make("div", "play-account", this.said, this.tables.element, this.legend);
    new ResizeObserver(() => {
      this.packets.size = { width: area.clientWidth, height: area.clientHeight };
      redraw();
    }).observe(area);
  }

  /**
   * Draw a moment. A game `isWatched` if it is only a recording. `opening` is the narration until something happens.
   * @type {(reel: Reel, time: number, rate: number, selection: Selection, isWatched: boolean, opening: string) => void}
   */
  draw(reel, time, rate, selection, isWatched, opening) {
    const { stop, end, height, legend, notice, details } = reel.recording, actors = reel.actorsAt(time);
    this.stage.style.setProperty("--height", `${height}px`);
    this.actors.draw(actors, selection.actor, !isWatched);
    const pinned = selection.time === time ? reel.byNumber.get(selection.message) : undefined;
    this.packets.draw(reel, time, rate, actors, selection.message, pinned);
    this.tables.draw(reel.rowsAt(time));
    setText(this.legend, details ? `${legend} ${notice}`.trim() : legend);
    if (stop && time >= end) this.say(isWatched ? stop.headline : `${stop.headline} ${WAYS_OUT[stop.kind]}`, undefined, "stopped");
    else if (pinned && (details || isWatched)) this.describe(reel, pinned, time);
    else this.narrate(reel, time, rate === 0, opening);
  }

  /**
   * Show the cursor's message, and the sentences of that same moment.
   * @type {(reel: Reel, flight: Flight, time: number) => void}
   */
  describe(reel, flight, time) {
    const sentences = reel.sentencesAt(time).filter(([when, text]) => when === time && !text.includes(flight.label.description));
    const fate = flight.isLost && time >= (flight.ended ?? 0) ? " (lost)" : "";
    this.say([`${reel.routeOf(flight)}: ${flight.label.description}${fate}`, ...sentences.map(([, text]) => text)].map(asSentence).join(" "), undefined, sentences.at(-1)?.[2] ?? "");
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
      const words = sentences.map(([, text]) => asSentence(text)).join(" ");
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
