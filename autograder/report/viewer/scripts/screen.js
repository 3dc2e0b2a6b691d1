// A whole screen: the controls of time, the views, the code, and the one cursor that they share. It leaves moves to its owner.
/** @import { Debugger } from "./debugger/debugger.js" */
/** @import { Sequence } from "./sequence/sequence.js" */
/** @import { Selection } from "./scene.js" */
/** @import { Cursor, Details, Flight, OpenLine, Recording } from "./types.js" */
import { CodePanel } from "./code_panel.js";
import { countUntil, formatTime, make, makeButton, setAttributes, setEnabled, setText } from "./html.js";
import { keepKeysFromJupyter } from "./jupyter_keys.js";
import { Playhead, SPEEDS } from "./playhead.js";
import { Reel, cursorAtEnd } from "./reel.js";
import { Scene } from "./scene.js";
import { Tabs } from "./tabs.js";
import { Timeline } from "./timeline.js";
import { Views } from "./views.js";

const LOOK_AHEAD = 15e6; // microseconds in which Next event searches
const NOTHING = { actor: "", message: -1 };

/**
 * @typedef {object} Owner The game behind a screen.
 * @property {(time: number) => Promise<void>} extend Resolve when the recording reaches a time, or cannot.
 * @property {() => void} onDraw
 * @property {(text: string) => void} remark Say something about the current moment.
 * @property {(report: HTMLElement) => void} addLinks
 */

export class Screen {
  /**
   * The caller passes the classes that show details, so that a page with only a recording does not contain them.
   * @param {{Debugger?: typeof Debugger, Sequence?: typeof Sequence, owner?: Owner, openLine?: OpenLine}} parts
   */
  constructor({ Debugger, Sequence, owner, openLine } = {}) {
    this.owner = owner;
    this.isLive = false; // whether the player can make moves
    this.isRun = false; // whether the recording is a test's run, and not a game
    this.playhead = new Playhead(() => this.draw());
    /** @type {Selection} */
    this.selection = NOTHING;
    /** @type {Details | string} The recording's details, or a sentence in their place. */
    this.details = "";
    /** @type {{code: string, fields: string}} Sentences in the place of parts that those details lack. */
    this.missing = { code: "", fields: "" };
    /** @type {Promise<unknown>} */
    this.lastAction = Promise.resolve();
    const redraw = () => this.draw(), moveTo = (/** @type {Cursor} */ cursor) => this.moveTo(cursor);
    this.scene = new Scene({
      selectActor: (actor) => this.select({ ...NOTHING, actor }),
      selectMessage: (flight) => this.selectMessage(flight),
      redraw,
    });
    this.tabs = new Tabs(["Stage", "Sequence", "Log"], redraw);
    this.views = new Views(moveTo, Sequence);
    this.code = new CodePanel({ seek: moveTo, redraw, openLine }, Debugger);
    this.timeline = new Timeline((time) => this.playhead.seek(Math.min(time, this.playhead.horizon)), () => this.goToViolation());
    this.back = setAttributes(makeButton("◂", () => this.step(-1)), { "aria-label": "Previous event", title: "Previous event (←)" });
    this.runButton = makeButton("Run", () => this.toggle(), "play-button play-run");
    this.next = setAttributes(makeButton("Next event", () => this.step(1)), { "aria-label": "Next event", title: "Next event (→)" });
    this.second = makeButton("+1 s", () => this.inTurn(() => this.nextSecond()));
    this.clock = make("span", "play-clock");
    const controls = make("div", "play-controls", this.back, this.runButton, this.next, this.second, this.speedMenu(), this.timeline.element, this.clock);
    this.night = setAttributes(make("div", "play-night", controls, this.scene.stage, this.scene.account), { tabindex: -1 });
    this.report = make("div", "play-failure");
    /** @type {string | undefined} */
    this.reported = undefined;
    this.title = make("span", "play-title");
    const heading = make("div", "play-views", this.tabs.element, this.title, this.code.opener);
    this.pictures = make("div", "play-pictures", heading, this.night, this.views.element, this.code.fields, this.report);
    this.element = make("div", "play tex2jax_ignore mathjax_ignore", this.pictures, this.code.element);
    setAttributes(this.element, { tabindex: -1 }).onkeydown = (event) => this.onKey(event);
    keepKeysFromJupyter();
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

  /**
   * Show a test's run at its violation, or at its end if it has passed.
   * @param {Recording} recording
   */
  showRun(recording) {
    this.isRun = true;
    this.element.classList.add("is-run");
    this.next.textContent = "▸";
    this.second.hidden = true;
    this.details = recording.details ?? "";
    this.show(recording, false, recording.details?.violation?.time ?? recording.end, recording.end);
    this.goToViolation();
  }

  // ---- the cursor ----

  /** @returns {Cursor} */
  get cursor() {
    const { reel, time } = this.playhead, { actor, message, time: pinnedAt, isSend } = this.selection;
    const node = reel?.addressOf(actor) || undefined;
    return pinnedAt === time && message >= 0 ? { time, node, message, isSend } : { time: Math.round(time), node };
  }

  /** @param {Cursor} cursor */
  moveTo({ time, node, message = -1, isSend = false }) {
    const { playhead } = this, { reel } = playhead;
    if (!reel) return;
    const actor = node ? reel.nameOf(node) : this.selection.actor, within = playhead.within(time);
    this.selection = { actor, message, time: within, isSend: isSend || reel.byNumber.get(message)?.src === node };
    playhead.jump(within);
  }

  goToViolation() {
    const violation = typeof this.details === "string" ? null : this.details.violation;
    if (violation) this.moveTo(violation);
    if (violation && this.code.code) this.code.debugger?.open();
  }

  /**
   * Go to the next (1) or previous (-1) event of the visible view. At the end of a game's Sequence or Log, time goes on.
   * @param {number} direction
   */
  step(direction) {
    const { playhead } = this, { reel, time } = playhead;
    if (!reel || this.views.current?.step(direction)) return;
    if (this.isRun) this.moveTo(reel.eventBeside(this.cursor, direction) ?? { time: direction * Infinity });
    else if (direction > 0) this.inTurn(() => this.nextEvent());
    else playhead.seek(reel.previousStop(time));
  }

  /** @param {Flight} flight */
  selectMessage(flight) {
    if (this.isRun) return this.moveTo(cursorAtEnd(flight));
    this.playhead.glide = undefined; // so that time stops where the message is
    this.playhead.pause();
    // A recording has no action bar, so the narration describes the message.
    this.select({ ...NOTHING, message: flight.number, time: this.isLive ? undefined : this.playhead.time });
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
  }

  // The focus returns from the selection's panels to its node.
  deselect() {
    const disc = /** @type {HTMLElement | null} */ (this.night.querySelector(".play-stage:not([hidden]) .is-selected > .play-disc"));
    if (this.element.querySelector(":is(.play-actions, .play-fields):focus-within")) (disc ?? this.night).focus({ preventScroll: true });
    this.select(NOTHING);
  }

  /** @param {KeyboardEvent} event */
  onKey(event) {
    const { playhead } = this, { reel, time, horizon } = playhead, target = /** @type {HTMLElement} */ (event.target);
    if (event.defaultPrevented || target.matches("input:not([type=range], [type=checkbox])")) return;
    if (event.key === "Escape" && !this.isRun) return this.deselect();
    const hasOwnKeys = target.matches("select, .play-table");
    if (!reel || hasOwnKeys || event.ctrlKey || event.metaKey || event.altKey) return;
    const isUsed = (this.views.current === this.views.log && this.views.log?.onKey(event)) || (!this.code.element.hidden && this.code.code && this.code.debugger?.onKey(event));
    if (isUsed) return event.preventDefault();
    const ends = reel.marks.map((mark) => mark.end), { begin } = reel.recording;
    /** @type {Record<string, (() => void) | undefined>} */
    const keys = {
      ArrowLeft: () => (event.shiftKey ? playhead.seek(ends.findLast((end) => end < time) ?? begin) : this.step(-1)),
      ArrowRight: () => (event.shiftKey ? playhead.seek(ends.find((end) => end > time) ?? horizon) : this.step(1)),
      Home: () => playhead.seek(begin),
      End: () => playhead.seek(horizon),
      " ": target.matches("button, summary, [type=checkbox]") ? undefined : () => this.toggle(),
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
    if (this.isRun) setEnabled(this.next, true); // several events can have the last time
    setText(this.clock, formatTime(time, recording && recording.latency < 1000 ? 4 : 3));
    this.tabs.draw(this.isLive || this.isRun ? [] : ["Sequence"]);
    this.scene.stage.hidden = this.scene.account.hidden = this.tabs.chosen !== "Stage";
    // A running narration would keep a screen reader from saying anything else.
    setAttributes(this.scene.said, { "aria-live": isRunning ? "off" : "polite" });
    this.drawReport(stop?.report);
    if (reel) {
      const hadFocus = this.night.contains(document.activeElement);
      const opening = isRunning || this.isRun ? "" : `Time is paused. Press Run or Next event${this.isLive ? ", or make a move" : ""}.`;
      const selection = !this.isLive && this.selection.time !== time ? { ...this.selection, message: -1 } : this.selection;
      if (!this.scene.stage.hidden) this.scene.draw(reel, time, rate, selection, !this.isLive && !this.isRun, opening);
      this.timeline.draw(reel, time, horizon, this.isLive);
      const made = countUntil(reel.marks, time, (mark) => mark.begin);
      setText(this.title, reel.recording.details?.drawing.title ?? (made ? `Move ${made}: ${reel.marks[made - 1].text}` : "No move yet"));
      this.drawCode();
      this.views.draw(this.tabs.chosen, reel, this.details, this.cursor, this.isRun ? Infinity : horizon);
      if (hadFocus && !this.night.contains(document.activeElement)) this.night.focus({ preventScroll: true }); // its message has arrived
    } else this.drawCode();
    this.owner?.onDraw();
  }

  drawCode() {
    const { code, details, isLive, isRun, missing } = this, { isRunning, glide } = this.playhead;
    const [known, notices] = typeof details === "string" ? [null, { code: details, fields: details }] : [details.code, missing];
    const hasCode = isRun && Boolean(known);
    code.load(known);
    code.draw({ code: hasCode || (isLive && code.isOpen), fields: hasCode || (isLive && code.showsFields && Boolean(this.selection.actor)), opener: isLive }, notices);
    code.follow(this.cursor, isRunning || Boolean(glide));
  }

  /** @param {string | undefined} html failure.py has escaped the program's text in it. */
  drawReport(html) {
    if (html === this.reported) return;
    this.reported = html;
    this.report.innerHTML = html ?? "";
    this.owner?.addLinks(this.report);
  }
}
