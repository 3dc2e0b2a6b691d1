// The entry point for a playable game. It keeps the moves, and asks its host for a new recording after each change.
/** @import { Game, Host, Move, Options, Question, Recording } from "./types.js" */
import { Goals } from "./goals.js";
import { isGame, movesUntil, newGame, withoutLastMove } from "./history.js";
import { make, prefersStillness, setAttributes, setText } from "./html.js";
import { Screen } from "./screen.js";
import { Notice, Toolbar } from "./toolbar.js";

const AHEAD = 2.2e6; // microseconds that are recorded beyond the moment on the stage, after a move
const RESERVE = 6e6; // the least that is recorded ahead while time runs
const SLOW_MS = 2_000; // after which a replay gets a Stop button
const STORE_MS = 500;

export class Player {
  /**
   * Create a game, which shows nothing until `refresh`.
   * @param {Element} container
   * @param {Host} host
   * @param {unknown} stored The last game that the host has stored, if any.
   */
  constructor(container, host, stored) {
    this.host = host;
    this.game = isGame(stored) ? stored : newGame();
    this.latest = 0; // numbers the versions of the moves and the code; only answers about the latest one are shown
    /** @type {Recording | undefined} The recording of that version, once it has arrived. */
    this.recording = undefined;
    /** @type {Promise<unknown>} The last of the questions, which the host gets one at a time. */
    this.queue = Promise.resolve();
    /** @type {Promise<void>} The first recording of the latest version. */
    this.loading = Promise.resolve();
    this.isExtending = false;
    /** @type {{recording?: Recording, address?: string}} */
    this.inspected = {};
    this.storeTimer = 0;
    this.notice = new Notice();
    this.label = make("div", "play-label");
    this.toolbar = new Toolbar({ restart: (changes) => this.restart(changes), save: () => this.saveTest(), share: () => this.share() });
    this.goals = new Goals({ show: (id) => this.demonstrate(id), setUp: (options) => this.restart({ options }), redraw: () => this.screen.draw() });
    /** @type {Screen} */
    this.screen = new Screen({
      move: (move) => this.move(move),
      extend: (time) => this.extend(time),
      onDraw: () => this.screen && this.onDraw(),
      notify: (text) => this.notice.show(text),
      addLinks: (report) => host.addLinks?.(report),
    });
    this.playhead = this.screen.playhead;
    this.screen.element.prepend(this.label, this.toolbar.element);
    this.screen.night.after(this.notice.element);
    this.screen.report.after(this.goals.element);
    container.replaceChildren(this.screen.element);
  }

  // ---- for the host ----

  /** Replay the game on the current code. Resolve when it is shown. */
  refresh() {
    if (this.host.isStub()) return this.showExample(this.goals.chosen, "");
    const { time, horizon } = this.game, { stop, end } = this.recording ?? {};
    // After a fix, a game that had failed goes on to the moves that it did not reach.
    return this.load({ ...this.game, time: stop && time >= (end ?? 0) ? horizon : time });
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
    await this.queue;
  }

  async share() {
    await this.deliver("page");
  }

  // ---- changes ----

  /** @param {Move} move */
  move(move) {
    if (this.playhead.glide) this.playhead.pause();
    const { recording, game } = this, { time } = this.playhead;
    const moves = [...(recording ? movesUntil(recording, time) : game.moves), move], later = this.laterMoves();
    this.change({ ...game, moves, time, horizon: time }, later ? `This move has replaced ${later}.` : "", { showsLastMove: true });
  }

  laterMoves() {
    const count = this.recording ? this.playhead.reel?.marks.filter((mark) => mark.begin > this.playhead.time).length : 0;
    return count ? `${count} later move${count > 1 ? "s" : ""}` : "";
  }

  removeLaterMoves() {
    const { time } = this.playhead, later = this.laterMoves();
    if (this.recording) this.change({ ...this.game, moves: movesUntil(this.recording, time), horizon: time }, `Removed ${later}.`);
  }

  /** @param {{seed?: number, options?: Options}} changes */
  restart({ seed = this.game.seed, options = {} }) {
    this.playhead.pause();
    this.screen.deselect();
    this.change(newGame(seed, { ...this.game.options, ...options }), this.game.horizon > (this.recording?.begin ?? 0) ? "The game was reset." : "");
  }

  /** @param {string} goal */
  async demonstrate(goal) {
    this.playhead.pause();
    this.goals.choose(goal);
    if (!this.screen.isLive) return this.showExample(goal, "");
    await this.change(this.game, this.game.moves.length ? "Show me has replaced your moves." : "", { goal });
  }

  /**
   * Play another game. If there is a `loss`, say so and offer to undo the change.
   * @type {(game: Game, loss: string, how?: {showsLastMove?: boolean, goal?: string}) => Promise<void>}
   */
  change(game, loss, how) {
    const before = this.game;
    const undo = () => {
      this.playhead.pause();
      this.change(before, "");
    };
    this.notice.show(loss, { Undo: undo }, "undo");
    return this.load(game, how);
  }

  // ---- questions ----

  /**
   * Ask the host about the latest version. Resolve to undefined if that changes meanwhile, or if the host fails.
   * @type {(question: Partial<Question>) => Promise<any>}
   */
  ask(question) {
    const version = this.latest, { seed, options, moves } = this.game;
    return (this.queue = this.queue.then(async () => {
      if (version !== this.latest) return undefined;
      const isAwaited = () => !this.recording || !this.playhead.isRunning;
      const slow = setTimeout(() => isAwaited() && this.notice.show("Your code is still running.", { Stop: () => this.host.stop() }, "slow"), SLOW_MS);
      try {
        const answer = await this.host.ask({ lab: this.host.lab, seed, options, moves, until: 0, wants: "recording", subject: "", ...question });
        return version === this.latest ? answer : undefined;
      } catch (error) {
        if (version === this.latest) this.fail(/** @type {Error} */ (error));
        return undefined;
      } finally {
        clearTimeout(slow);
        this.notice.clear("slow");
      }
    }));
  }

  /** @param {Error} error */
  fail(error) {
    const { game } = this, moves = withoutLastMove(game.moves);
    this.playhead.pause();
    /** @type {Record<string, () => void>} */
    const actions = { "Try again": () => this.change(game, "") };
    if (game.moves.length) actions["Remove the last move"] = () => this.change({ ...game, moves, time: 0, horizon: 0 }, "", { showsLastMove: true });
    this.notice.show(`${error.message} Your moves are kept.`, actions, "failed");
  }

  /** @type {(game: Game, how?: {showsLastMove?: boolean, goal?: string}) => Promise<void>} */
  load(game, { showsLastMove = false, goal = "" } = {}) {
    const version = this.beginVersion();
    this.game = game;
    this.host.store(game);
    this.notice.clear("failed");
    const until = (game.horizon + AHEAD) / 1e6;
    return (this.loading = this.ask({ until, wants: goal ? "demonstration" : "recording", subject: goal }).then((/** @type {Recording | undefined} */ recording) => {
      if (version === this.latest) this.setBusy(false);
      if (!recording) return undefined;
      const { seed, options, moves, marks, begin, end, stop, notice } = recording;
      if (stop?.kind === "stub" && end - begin < recording.latency) return this.showExample(this.goals.chosen, stop.headline, recording);
      const lastMove = marks.findLast((mark) => mark.text)?.end ?? begin, isDemonstration = goal && !notice;
      const time = isDemonstration ? begin : showsLastMove ? Math.max(lastMove, game.time) : game.time;
      this.game = { seed, options, moves, time, horizon: isDemonstration ? end : Math.max(game.horizon, time, lastMove) };
      this.show(recording);
      if (notice) this.notice.show(notice);
      if (isDemonstration && !prefersStillness()) this.playhead.run(end);
      return undefined;
    }));
  }

  beginVersion() {
    this.recording = undefined;
    this.setBusy(true);
    return ++this.latest;
  }

  /** @param {boolean} isBusy */
  setBusy(isBusy) {
    this.playhead.isWaiting = isBusy;
    this.screen.element.parentElement?.setAttribute("aria-busy", String(isBusy));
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
    const version = this.latest, isAwaited = !this.playhead.isRunning;
    if (isAwaited) this.screen.element.parentElement?.setAttribute("aria-busy", "true");
    const recording = await this.ask({ until: (time + AHEAD) / 1e6 });
    if (version === this.latest) this.setBusy(false);
    if (recording) this.show(recording);
  }

  /**
   * Show a recording of our solution. If the host has none, show the student's own run, which has stopped at a stub.
   * @type {(goal: string, reason: string, own?: Recording) => Promise<void>}
   */
  async showExample(goal, reason, own) {
    const version = this.beginVersion(), recording = await this.host.example(goal);
    if (version !== this.latest) return;
    this.setBusy(false);
    if (!recording) return own ? this.show(own) : this.load(this.game);
    this.label.replaceChildren(make("b", "", "This is a recording of our solution."), ` ${reason} ${this.host.howToStart ?? ""}`);
    this.playhead.pause();
    this.screen.deselect();
    this.screen.show(recording, false, recording.begin, recording.end);
    this.run();
  }

  async saveTest() {
    await this.deliver("test");
  }

  /**
   * Have the host deliver the game, as far as the player has seen it, as a file.
   * @param {"test" | "page"} wants
   */
  async deliver(wants) {
    this.playhead.pause();
    await this.loading;
    const { recording } = this, { horizon } = this.playhead;
    // A failed game keeps all its moves, and lasts a little longer than the failure, which the test must repeat.
    const hasFailed = recording?.stop && horizon >= recording.end, last = hasFailed ? horizon + recording.latency : horizon;
    const moves = recording ? movesUntil(recording, last) : this.game.moves;
    const file = await this.ask({ wants, moves });
    if (file) this.notice.show(await this.host.deliver(file, wants));
  }

  // ---- drawing ----

  onDraw() {
    const { reel, time, horizon, isRunning, rate } = this.playhead, { recording } = this;
    this.toolbar.element.hidden = Boolean(reel) && !this.screen.isLive;
    setAttributes(this.goals.element, { "data-ready": Boolean(reel) });
    if (reel) this.goals.draw(reel.recording, time, this.screen.isLive);
    if (!recording) return;
    // A failure can end the recording early, and then the game still has the horizon that a fix returns to.
    this.game = { ...this.game, time, horizon: Math.max(this.game.horizon, horizon) };
    this.storeSoon();
    this.offerRemoval();
    this.inspectSelection(recording);
    const reserve = Math.max(RESERVE, rate * 6_000);
    if (isRunning && !this.isExtending && !recording.stop && recording.end < Math.min(time + reserve / 2, this.playhead.pausesAt)) {
      this.isExtending = true;
      this.extend(time + reserve).finally(() => (this.isExtending = false));
    }
  }

  storeSoon() {
    this.storeTimer ||= window.setTimeout(() => {
      this.storeTimer = 0;
      this.host.store(this.game);
    }, this.playhead.isRunning ? STORE_MS : 0);
  }

  offerRemoval() {
    const later = this.playhead.isRunning ? "" : this.laterMoves(), key = `later ${later}`;
    if (later && this.notice.key !== key) this.notice.show(`A new move here replaces ${later}.`, { "Continue from here": () => this.removeLaterMoves() }, key);
    else if (!later && this.notice.key.startsWith("later")) this.notice.show("");
  }

  /** @param {Recording} recording */
  async inspectSelection(recording) {
    const actor = this.playhead.reel?.actorsAt(this.playhead.time).find(({ id }) => id === this.screen.selection.actor);
    const address = actor?.address ?? actor?.id;
    if (!address || (this.inspected.recording === recording && this.inspected.address === address)) return;
    if (this.inspected.address !== address) this.screen.inspection = "Reading its fields…";
    const inspected = (this.inspected = { recording, address });
    const inspection = await this.ask({ wants: "fields", subject: address, until: recording.end / 1e6 });
    if (inspected !== this.inspected) return;
    this.screen.inspection = inspection ?? "Its fields are unknown.";
    this.screen.draw();
  }
}
