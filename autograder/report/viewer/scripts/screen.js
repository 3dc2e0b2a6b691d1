// A whole screen: the controls of time, the scene, and the panels below it. It plays a recording, and leaves moves to its owner.
/** @import { Selection } from "./scene.js" */
/** @import { Flight, Inspection, Move, Recording } from "./types.js" */
import { formatTime, make, makeButton, setAttributes, setEnabled, setText } from "./html.js";
import { Inspector } from "./inspector.js";
import { MessageList } from "./message_list.js";
import { Playhead, SPEEDS } from "./playhead.js";
import { Reel } from "./reel.js";
import { Scene } from "./scene.js";
import { Timeline } from "./timeline.js";

const LOOK_AHEAD = 15e6; // microseconds in which Next event searches
const NOTHING = { actor: "", message: -1 };

/**
 * @typedef {object} Owner The game behind a screen.
 * @property {(move: Move) => void} move
 * @property {(verb: string, flight: Flight, reel: Reel, time: number) => void} moveMessage
 * @property {(time: number) => Promise<void>} extend Resolve when the recording reaches a time, or cannot.
 * @property {() => void} onDraw
 * @property {(text: string) => void} remark Say something about the current moment.
 * @property {(report: HTMLElement) => void} addLinks
 */

export class Screen {
  /** @param {Owner} [owner] */
  constructor(owner) {
    this.owner = owner;
    this.isLive = false; // whether the player can make moves
    this.playhead = new Playhead(() => this.draw());
    /** @type {Selection} */
    this.selection = NOTHING;
    /** @type {Inspection | string} The selected node's state, or a sentence in its place. */
    this.inspection = "";
    /** @type {Promise<unknown>} */
    this.lastAction = Promise.resolve();
    this.scene = new Scene({
      selectActor: (actor) => this.select(actor === this.selection.actor ? NOTHING : { ...NOTHING, actor }),
      selectMessage: ({ number }) => {
        this.playhead.glide = undefined; // so that time stops where the message is
        this.playhead.pause();
        this.select({ ...NOTHING, message: number });
      },
      move: (choose, needsPicture) => this.inTurn(async () => {
        if (needsPicture) await owner?.extend(0);
        owner?.move(choose());
      }),
      redraw: () => this.draw(),
    });
    this.inspector = new Inspector({ close: () => this.deselect(), moveMessage: (verb) => this.moveMessage(verb) });
    this.list = new MessageList(() => this.draw());
    this.timeline = new Timeline((time) => this.playhead.seek(Math.min(time, this.playhead.horizon)));
    this.runButton = makeButton("Run", () => this.toggle(), "play-button play-run");
    this.next = makeButton("Next event", () => this.inTurn(() => this.nextEvent()));
    this.second = makeButton("+1 s", () => this.inTurn(() => this.nextSecond()));
    this.clock = make("span", "play-clock");
    const controls = make("div", "play-controls", this.runButton, this.next, this.second, this.speedMenu(), this.timeline.element, this.clock);
    this.night = setAttributes(make("div", "play-night", controls, ...this.scene.elements), { tabindex: -1 });
    this.report = make("div", "play-failure");
    /** @type {string | undefined} */
    this.reported = undefined;
    this.element = make("div", "play tex2jax_ignore mathjax_ignore", this.night, this.inspector.element, this.report, this.list.element);
    setAttributes(this.element, { "data-lm-suppress-shortcuts": true }).onkeydown = (event) => this.onKey(event); // JupyterLab would take the keys
  }

  speedMenu() {
    const menu = setAttributes(make("select", "play-button", ...SPEEDS.map(([, label]) => make("option", "", label))), { "aria-label": "Speed" });
    menu.onchange = () => (this.playhead.speed = SPEEDS[menu.selectedIndex][0]);
    return menu;
  }

  /** @type {(recording: Recording, isLive: boolean, time: number, horizon: number) => void} */
  show(recording, isLive, time, horizon) {
    this.isLive = isLive;
    this.element.classList.remove("is-outdated");
    Object.assign(this.playhead, { reel: new Reel(recording), horizon: Math.min(horizon, recording.end) });
    this.playhead.set(time);
  }

  // ---- actions ----

  // A finished recording starts over.
  run() {
    const { reel, time } = this.playhead, { begin = 0, end = 0 } = reel?.recording ?? {};
    if (!this.isLive && time >= end) this.playhead.set(begin);
    this.playhead.run(this.isLive ? Infinity : end);
  }

  toggle() {
    if (this.playhead.isRunning) this.playhead.pause();
    else this.run();
  }

  /**
   * Perform an action after the earlier ones, which may be waiting for a recording, so that quick clicks keep their order.
   * @param {() => unknown} action
   */
  inTurn(action) {
    this.lastAction = this.lastAction.then(action);
  }

  /**
   * Pause, and have the recording extended by `needed` microseconds. Resolve to false if the player goes elsewhere meanwhile.
   * @param {(reel: Reel, time: number) => number} needed
   */
  async prepare(needed) {
    const { playhead } = this;
    playhead.pause();
    await this.owner?.extend(0); // the recording of the last move
    const { reel, time } = playhead;
    if (reel && this.isLive) await this.owner?.extend(time + needed(reel, time));
    return playhead.time === time && !playhead.isWaiting && !playhead.isRunning;
  }

  async nextEvent() {
    const isReady = await this.prepare((reel, time) => ((reel.nextStop(time) ?? Infinity) < reel.recording.end ? 0 : LOOK_AHEAD));
    const { reel, time } = this.playhead;
    if (!isReady || !reel) return;
    const { stop, end } = reel.recording, endsWithEvent = !this.isLive || (stop && stop.kind !== "limit");
    const next = reel.nextStop(time) ?? (endsWithEvent ? end : undefined);
    if (next !== undefined) this.playhead.glideTo(next);
    else if (end > time) this.owner?.remark(`Nothing new happens in the next ${Math.round((end - time) / 1e6)} s unless you make a move.`);
  }

  async nextSecond() {
    if (await this.prepare(() => 1e6)) this.playhead.seek(this.playhead.time + 1e6);
  }

  /** @param {Selection} selection */
  select(selection) {
    this.selection = selection;
    this.draw();
    if (selection.message >= 0) this.inspector.element.scrollIntoView({ block: "nearest" });
  }

  deselect() {
    if (this.inspector.element.contains(document.activeElement)) this.night.focus({ preventScroll: true });
    this.select(NOTHING);
  }

  /** @param {string} verb */
  moveMessage(verb) {
    const { reel, time } = this.playhead, flight = this.selectedFlight();
    if (reel && flight) this.owner?.moveMessage(verb, flight, reel, Math.round(time));
    this.deselect();
  }

  selectedFlight() {
    return this.selection.message < 0 ? undefined : this.playhead.reel?.flights.find(({ number }) => number === this.selection.message);
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const { playhead } = this, { reel, time, horizon } = playhead, target = /** @type {HTMLElement} */ (event.target);
    if (target.matches("input:not([type=range])")) return;
    if (event.key === "Escape") return this.deselect();
    const hasOwnKeys = target.matches("select, .play-table, .play-lines");
    if (!reel || hasOwnKeys || event.ctrlKey || event.metaKey || event.altKey) return;
    const ends = reel.marks.map((mark) => mark.end), { begin } = reel.recording;
    /** @type {Record<string, (() => void) | undefined>} */
    const keys = {
      ArrowLeft: () => playhead.seek(event.shiftKey ? ends.findLast((end) => end < time) ?? begin : reel.previousStop(time)),
      ArrowRight: () => (event.shiftKey ? playhead.seek(ends.find((end) => end > time) ?? horizon) : this.inTurn(() => this.nextEvent())),
      Home: () => playhead.seek(begin),
      End: () => playhead.seek(horizon),
      " ": target.matches("button, summary") ? undefined : () => this.toggle(),
    };
    if (!keys[event.key]) return;
    event.preventDefault();
    keys[event.key]?.();
  }

  // ---- drawing ----

  draw() {
    const { reel, time, horizon, rate, isRunning } = this.playhead, recording = reel?.recording;
    const stop = recording && time >= recording.end ? recording.stop : null, canGoOn = Boolean(recording) && !stop;
    this.element.classList.toggle("is-live", this.isLive);
    this.element.classList.toggle("has-no-picture", Boolean(recording && !recording.actors.length));
    setText(this.runButton, isRunning ? "Pause" : "Run");
    setEnabled(this.runButton, canGoOn || (Boolean(recording) && !this.isLive));
    for (const button of [this.next, this.second]) setEnabled(button, canGoOn && (this.isLive || time < horizon));
    setText(this.clock, formatTime(time));
    // A running narration would keep a screen reader from saying anything else.
    setAttributes(this.scene.said, { "aria-live": isRunning ? "off" : "polite" });
    this.drawReport(stop?.report);
    if (reel) {
      const hadFocus = this.night.contains(document.activeElement);
      const opening = isRunning ? "" : `Time is paused. Press Run or Next event${this.isLive ? ", or make a move" : ""}.`;
      const mode = !this.isLive ? "watching" : canGoOn ? "playing" : "stopped";
      this.scene.draw(reel, time, rate, this.selection, mode, opening);
      this.timeline.draw(reel, time, horizon, this.isLive);
      this.list.draw(reel, time, this.isLive);
      if (hadFocus && !this.night.contains(document.activeElement)) this.night.focus({ preventScroll: true }); // its message has arrived
    }
    this.drawSelection(this.isLive && canGoOn);
    this.owner?.onDraw();
  }

  /** @param {boolean} canMove */
  drawSelection(canMove) {
    const { reel, time } = this.playhead, flight = this.selectedFlight();
    const actor = this.isLive ? reel?.actorsAt(time).find(({ id }) => id === this.selection.actor) : undefined;
    if (actor) this.inspector.drawNode(actor, this.inspection, time);
    else if (reel && flight) this.inspector.drawMessage(flight, reel, time, canMove);
    this.inspector.element.hidden = !(actor || flight);
  }

  /** @param {string | undefined} html failure.py has escaped the program's text in it. */
  drawReport(html) {
    if (html === this.reported) return;
    this.reported = html;
    this.report.innerHTML = html ?? "";
    this.owner?.addLinks(this.report);
  }
}
