// The entry point for a playable game. It keeps the moves, and asks its host for a new recording after each change.
/** @import { Owner } from "../../report/viewer/scripts/screen.js" */
/** @import { Game, Host, Move, Options, Question, Recording } from "../../report/viewer/scripts/types.js" */
import { ActionBar } from "./action_bar.js";
import { Debugger } from "../../report/viewer/scripts/debugger/debugger.js";
import { GameDetails } from "./details.js";
import { Goals } from "./goals.js";
import { countMoves, isGame, movesUntil, newGame, withoutLastMove } from "./history.js";
import { make, prefersStillness, setText } from "../../report/viewer/scripts/html.js";
import { Questions } from "./questions.js";
import { Screen } from "../../report/viewer/scripts/screen.js";
import { Sequence } from "../../report/viewer/scripts/sequence/sequence.js";
import { Notice, Toolbar } from "./toolbar.js";

const AHEAD = 2.2e6; // microseconds that are recorded beyond the moment on the stage; tests/bench/play.py has the same
const RESERVE_SECONDS = 3; // of real time; while time runs, a longer recording is requested when this much is left
const STORE_MS = 500;

/** @typedef {{text: string, game: Game}} Loss A sentence about a change that removed moves, and the game before it. */
/** @typedef {{game: Game, recording: Recording, losses: Loss[]}} Snapshot */
/**
 * @typedef {object} How
 * @property {boolean} [showsLastMove] Whether to go to the moment of the last move.
 * @property {string} [goal] A goal whose demonstration replaces the moves.
 * @property {Snapshot} [ifRefused] The state to return to if Python refuses the move, or finds no demonstration.
 */

export class Player {
  /**
   * Create a game, which shows nothing until `refresh`.
   * @param {Element} container
   * @param {Host} host
   * @param {unknown} stored The last game that the host has stored, if any.
   */
  constructor(container, host, stored) {
    this.container = container;
    this.host = host;
    this.game = isGame(stored) ? stored : newGame();
    /** @type {Recording | undefined} The recording of that game on the current code, once it has arrived. */
    this.recording = undefined;
    /** @type {Promise<void>} Resolves at that time. */
    this.loading = Promise.resolve();
    this.isExtending = false;
    this.demonstrated = ""; // the moves of the last demonstration, as JSON
    /** @type {Loss[]} The changes that Undo takes back, from the last one on. */
    this.losses = [];
    /** @type {Loss | undefined} */
    this.offeredLoss = undefined;
    this.stored = JSON.stringify(this.game);
    this.storeTimer = 0;
    this.questions = new Questions(host, { onSlow: (isSlow) => this.offerStop(isSlow), onError: (error) => this.fail(error) });
    // Each kind of notice has its own line, so that none takes the place of another's buttons.
    this.undoOffer = new Notice();
    this.problem = new Notice(); // with the last replay
    this.receipt = new Notice(); // for a delivered file, until time moves
    this.remark = new Notice(); // about the current moment
    this.label = make("div", "play-label");
    this.toolbar = new Toolbar({ restart: (changes) => this.restart(changes), save: () => this.deliver("test"), share: () => this.deliver("page") });
    this.goals = new Goals({
      show: (id) => this.demonstrate(id),
      setUp: (options) => this.restart({ options }),
      onChoose: (id) => {
        host.onChoose?.(id);
        this.screen.draw();
      },
    });
    /** @type {Owner} */
    const owner = {
      extend: (time) => this.extend(time),
      onDraw: () => this.onDraw(),
      remark: (text) => this.remark.show(text, {}, `at ${this.playhead.time}`),
      addLinks: (report) => host.addLinks?.(report),
    };
    /** @type {Screen} */
    this.screen = new Screen({ Debugger, Sequence, owner, openLine: host.openLine });
    this.actionBar = new ActionBar(this.screen, (move) => this.move(move));
    this.details = new GameDetails(this.screen, this.questions, (question) => this.ask(question));
    this.playhead = this.screen.playhead;
    this.screen.pictures.prepend(this.label, this.toolbar.element);
    this.screen.views.element.after(this.problem.element, this.undoOffer.element, this.receipt.element, this.remark.element);
    this.screen.report.after(this.goals.element);
    container.replaceChildren(this.screen.element);
    this.toolbar.draw(this.game, []);
    this.screen.draw();
  }

  // ---- for the host ----

  /** Replay the game on the current code. Resolve when it is shown. */
  refresh() {
    if (this.host.isStub()) return this.showExample("");
    const { time, horizon } = this.game, { stop, end } = this.recording ?? {};
    // After a fix, a game that had failed goes on to the moves that it did not reach.
    return this.load({ ...this.game, time: stop && time >= (end ?? 0) ? horizon : time });
  }

  /**
   * Replace the game with one that was played elsewhere.
   * @param {Game} game
   */
  continueWith(game) {
    this.playhead.pause();
    Object.assign(this, { game, recording: undefined, losses: [] });
    this.refresh();
  }

  /** @param {string} id */
  choose(id) {
    this.goals.choose(id);
  }

  run() {
    if (!prefersStillness() && !this.playhead.isRunning) this.screen.run();
  }

  /** Stop time. Resolve when the host has no question to answer. */
  async pause() {
    this.playhead.pause();
    await this.questions.idle;
  }

  /**
   * Go back to the beginning. A game without moves becomes the demonstration of `goal`, or else `example`.
   * @type {(example: Game, goal: string) => Promise<void>}
   */
  startOver(example, goal) {
    if (countMoves(this.game.moves)) return this.load({ ...this.game, time: 0 });
    if (goal) this.goals.choose(goal);
    return this.load(example, { goal });
  }

  // ---- changes ----

  /** @param {Move} move */
  move(move) {
    if (this.playhead.glide) this.playhead.pause();
    const { recording, game } = this, { time } = this.playhead, later = this.laterMoves();
    const moves = [...(recording ? movesUntil(recording, time) : game.moves), move], ifRefused = this.snapshot();
    if (recording && !later) this.losses = []; // the player has seen the offer, and plays on
    this.change({ ...game, moves, time, horizon: time }, later && `This move has replaced ${later}.`, { showsLastMove: true, ifRefused });
  }

  laterMoves() {
    const { recording } = this, count = recording ? countMoves(recording.moves) - countMoves(movesUntil(recording, this.playhead.time)) : 0;
    return count ? `${count} later move${count > 1 ? "s" : ""}` : "";
  }

  removeLaterMoves() {
    const { time } = this.playhead;
    if (this.recording) this.change({ ...this.game, moves: movesUntil(this.recording, time), horizon: time }, `Removed ${this.laterMoves()}.`);
  }

  /** @param {{seed?: number, options?: Options}} [changes] Without any, this is a Reset, which also clears the ticks. */
  restart(changes) {
    this.rest();
    const { game } = this, hasBegun = game.moves.length || game.horizon > (this.recording?.begin ?? 0);
    const reached = changes ? this.goals.reached : [];
    this.change({ ...newGame(changes?.seed ?? game.seed, { ...game.options, ...changes?.options }), reached }, hasBegun ? "The game was reset." : "");
  }

  /** @param {string} goal */
  demonstrate(goal) {
    this.rest();
    this.goals.choose(goal);
    const hasOwnMoves = countMoves(this.game.moves) && JSON.stringify(this.game.moves) !== this.demonstrated;
    const reached = this.goals.reached.filter((id) => id !== goal);
    if (!this.screen.isLive) this.showExample("");
    else this.change({ ...this.game, reached }, hasOwnMoves ? "Show me replaces your moves." : "", { goal, ifRefused: this.snapshot() });
  }

  /** @returns {Snapshot | undefined} */
  snapshot() {
    const { game, recording, losses } = this;
    return recording && { game, recording, losses };
  }

  rest() {
    this.playhead.pause();
    this.screen.deselect();
  }

  /**
   * Play another game. If there is a `loss`, say so and offer to undo the change. Otherwise, an earlier offer stays.
   * @type {(game: Game, loss: string, how?: How) => void}
   */
  change(game, loss, how) {
    if (loss) this.losses = [...this.losses, { text: loss, game: this.game }];
    this.load(game, how);
  }

  /** @param {Loss} loss */
  undo(loss) {
    this.rest();
    this.losses = this.losses.slice(0, this.losses.indexOf(loss));
    this.offerUndo();
    this.load(loss.game);
  }

  offerUndo() {
    const loss = this.losses.at(-1);
    if (loss === this.offeredLoss) return; // an unchanged button keeps the focus
    this.offeredLoss = loss;
    this.undoOffer.show(loss?.text ?? "", loss && { Undo: () => this.undo(loss) });
  }

  // ---- recordings ----

  /** @type {(question: Partial<Question>) => Promise<any>} */
  ask(question) {
    const { seed, options, moves } = this.game;
    return this.questions.ask({ lab: this.host.lab, seed, options, moves, until: 0, wants: "recording", subject: "", ...question });
  }

  /** @param {boolean} isSlow */
  offerStop(isSlow) {
    if (!isSlow) this.remark.clear("slow");
    else if (!this.recording || !this.playhead.isRunning) this.remark.show("The replay is taking a while.", { Stop: () => this.host.stop() }, "slow");
  }

  /** @param {Error} error */
  fail(error) {
    const { game } = this, shorter = { ...game, moves: withoutLastMove(game.moves), time: 0, horizon: 0 };
    this.playhead.pause();
    this.screen.element.classList.toggle("is-outdated", !this.recording);
    /** @type {Record<string, () => void>} */
    const actions = { "Try again": () => this.load(game) };
    if (game.moves.length) actions["Remove the last move"] = () => this.change(shorter, "Removed the last move.", { showsLastMove: true });
    this.problem.show(`${error.message} Your moves are kept.`, actions);
  }

  /** @type {(game: Game, how?: How) => Promise<void>} */
  load(game, how = {}) {
    const version = this.beginVersion(), { goal = "" } = how;
    this.game = game;
    this.store();
    const question = this.ask({ until: (game.horizon + AHEAD) / 1e6, wants: goal ? "demonstration" : "recording", subject: goal });
    return (this.loading = question.then(async (recording) => {
      if (version === this.questions.version) this.setBusy(false);
      if (recording) await this.receive(recording, how);
      if (!this.playhead.isWaiting) this.offerUndo(); // not earlier, because a refused change loses nothing
    }));
  }

  /** @type {(recording: Recording, how: How) => Promise<void>} */
  async receive(recording, { showsLastMove, goal, ifRefused }) {
    const { seed, options, moves, marks, begin, end, stop, notice } = recording, { game } = this;
    if (notice && ifRefused) return this.refuse(notice, ifRefused);
    if (stop?.kind === "stub" && end - begin < recording.latency && !countMoves(moves.slice(0, marks.length))) {
      return this.showExample(stop.headline, recording);
    }
    const lastMove = marks.findLast((mark) => mark.text)?.end ?? begin, isDemonstration = goal && !notice;
    const time = isDemonstration ? begin : showsLastMove ? Math.max(lastMove, game.time) : game.time;
    this.game = { ...game, seed, options, moves, time, horizon: isDemonstration ? end : Math.max(game.horizon, time, lastMove) };
    this.show(recording);
    if (notice) this.problem.show(notice);
    if (isDemonstration) this.demonstrated = JSON.stringify(moves);
    if (isDemonstration && !prefersStillness()) this.playhead.run(end);
  }

  /** @type {(reason: string, before: Snapshot) => void} */
  refuse(reason, { game, recording, losses }) {
    Object.assign(this, { game, losses });
    this.show(recording);
    this.problem.show(reason);
  }

  beginVersion() {
    this.recording = undefined;
    this.details.cancel();
    for (const notice of [this.problem, this.receipt, this.remark]) notice.show("");
    this.setBusy(true);
    return ++this.questions.version;
  }

  /** @param {boolean} isBusy */
  setBusy(isBusy) {
    this.playhead.isWaiting = isBusy;
    this.container.setAttribute("aria-busy", String(isBusy));
  }

  /** @param {Recording} recording */
  show(recording) {
    this.recording = recording;
    setText(this.label, "");
    this.toolbar.draw(this.game, recording.offered);
    this.screen.show(recording, true, this.game.time, this.game.horizon);
  }

  /** @param {number} time */
  async extend(time) {
    await this.loading;
    if (!this.recording || this.recording.stop || this.recording.end >= time) return;
    const { version } = this.questions;
    if (!this.playhead.isRunning) this.container.setAttribute("aria-busy", "true");
    const recording = await this.ask({ until: (time + AHEAD) / 1e6 });
    if (version === this.questions.version) this.setBusy(false);
    if (recording) this.show(recording);
  }

  /**
   * Show a recording of our solution. If the host has none, show the student's own run, which has stopped at a stub.
   * @type {(reason: string, own?: Recording) => Promise<void>}
   */
  async showExample(reason, own) {
    const version = this.beginVersion(), { host } = this, { chosen } = this.goals;
    const recording = (await host.example(chosen)) ?? (chosen ? await host.example("") : undefined);
    if (version !== this.questions.version) return;
    this.setBusy(false);
    if (!recording) return own ? this.show(own) : this.load(this.game);
    this.label.replaceChildren(make("b", "", "This is a recording of our solution."), ` ${reason} ${host.howToStart ?? ""}`);
    this.rest();
    this.screen.show(recording, false, recording.begin, recording.end);
    this.run();
  }

  /**
   * Have the host deliver the game, as far as the player has seen it, as a file.
   * @param {"test" | "page"} wants
   */
  async deliver(wants) {
    this.playhead.pause();
    await this.loading;
    const { recording } = this, { horizon } = this.playhead;
    // A failed game lasts a little longer than its failure, which the test must repeat.
    const last = recording?.stop && horizon >= recording.end ? horizon + recording.latency : horizon;
    const file = await this.ask({ wants, moves: recording ? movesUntil(recording, last) : this.game.moves });
    if (file) this.receipt.show(await this.host.deliver(file, wants), {}, `at ${this.playhead.time}`);
  }

  // ---- following the stage ----

  onDraw() {
    const { reel, time, horizon } = this.playhead, { recording } = this;
    this.toolbar.element.hidden = Boolean(reel) && !this.screen.isLive;
    this.actionBar.draw();
    if (reel) this.goals.draw(reel.recording, time, this.screen.isLive, this.game.reached);
    if (this.receipt.key && this.receipt.key !== `at ${time}`) this.receipt.show("");
    if (!recording) return;
    // A failure can end the recording early, and then the game still has the horizon that a fix returns to.
    this.game = { ...this.game, time, horizon: Math.max(this.game.horizon, horizon) };
    if (this.playhead.isRunning) this.storeTimer ||= window.setTimeout(() => this.store(), STORE_MS);
    else queueMicrotask(() => this.store()); // on a busy page, a reload can precede any timer
    this.remarkOnMoment();
    this.details.update(recording);
    this.keepAhead(recording);
  }

  store() {
    this.storeTimer = 0;
    if (this.stored !== (this.stored = JSON.stringify(this.game))) this.host.store(this.game);
  }

  remarkOnMoment() {
    const { remark, playhead } = this, { reel, time, isRunning } = playhead, hasStopped = time >= (this.recording?.end ?? 0);
    const later = isRunning || hasStopped ? "" : this.laterMoves();
    const canMove = hasStopped || reel?.actorsAt(time).some(({ buttons = [] }) => buttons.some(({ enabled = true }) => enabled));
    const key = later || (canMove ? `at ${time}` : "no move");
    if (["slow", key].includes(remark.key)) return;
    if (later) remark.show(`A new move here replaces ${later}.`, { "Continue from here": () => this.removeLaterMoves() }, key);
    else if (!canMove) remark.show("No move is left. Rewind, or press Reset.", {}, key);
    else if (remark.key) remark.show("");
  }

  /** @param {Recording} recording */
  keepAhead({ stop, end, pace }) {
    const { isRunning, time, speed, pausesAt } = this.playhead, reserve = RESERVE_SECONDS * (speed || pace.idle) * 1e6;
    if (!isRunning || this.isExtending || stop || end >= Math.min(time + reserve, pausesAt)) return;
    this.isExtending = true;
    this.extend(time + 3 * reserve).finally(() => (this.isExtending = false));
  }
}
