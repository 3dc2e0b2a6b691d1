// The picture of one moment: actors, messages, narration and tables.
/** @import { Mode } from "./actors.js" */
/** @import { Reel } from "./reel.js" */
/** @import { Flight, Move } from "./types.js" */
import { Actors } from "./actors.js";
import { formatTime, make, makeSvg, setAttributes, setText } from "./html.js";
import { Packets } from "./packets.js";
import { Tables } from "./tables.js";

/** @typedef {{actor: string, message: number}} Selection */

export class Scene {
  /** @param {{selectActor: (id: string) => void, selectMessage: (flight: Flight) => void, move: (move: Move) => void, redraw: () => void}} actions */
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
    const sentences = reel.sentencesAt(time), last = sentences.at(-1), hasStopped = stop && time >= end;
    const words = sentences.map(([, text]) => (/[.?]$/.test(text) ? text : `${text}.`)).join(" ");
    setText(this.words, hasStopped ? stop.headline : words || opening);
    setText(this.when, last && !hasStopped ? formatTime(last[0]) : "");
    const look = hasStopped ? "stopped" : sentences.some(([, , each]) => each === "goal") ? "goal" : last?.[2];
    setAttributes(this.said, { class: `play-said${look ? ` is-${look}` : ""}` });
  }
}
