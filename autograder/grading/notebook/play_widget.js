// The stage in a notebook, with a `Host` that sends its questions to the kernel. play_session.py replies.
/** @import { Game, GameFile, Host, Question } from "../../report/viewer/scripts/types.js" */
import { Player } from "../../play/scripts/player.js";

/** @typedef {{version: string, isStub: boolean}} Code */
/** @typedef {{id: string, code: Code, result?: string, error?: string}} Reply */
/** @typedef {{game: Game, revision: number, author: string}} Stored The kernel's game, which every reply has too. */
/**
 * @typedef {object} Setup
 * @property {string} lab
 * @property {string} folder The lab's directory.
 * @property {number | null} seed
 * @property {string} challenge
 * @property {string} example With a stub, the first recording to show, as JSON.
 */
/** @typedef {{get: (name: string) => any, send: (content: object) => void, on: (event: string, handler: (content: any) => void) => void}} Model */

const POLL_MS = 1_000;
const UNATTENDED_MS = 15 * 60_000; // after which polls stop, so that a hub can end an idle kernel
const SILENCE_MS = 3_000; // after which a message is sent again
const HOW_TO_START = "To play on your own code, write the lab's first steps and run their cells.";
const SILENT = "The kernel does not answer. If a cell is running, wait for it. Otherwise run the setup cell and then this cell.";
const RESTARTED = "The kernel has stopped. To continue this game, run the setup cell and then this cell.";

const newId = () => Math.random().toString(36).slice(2);
/** @type {(milliseconds: number) => Promise<undefined>} */
const sleep = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));
/** @type {(tag: string, properties?: object) => HTMLElement} */
const element = (tag, properties) => Object.assign(document.createElement(tag), properties);

/** @implements {Host} */
class NotebookHost {
  /**
   * @param {Model} model
   * @param {HTMLElement} root
   */
  constructor(model, root) {
    this.model = model;
    /** @type {Setup} */
    this.setup = model.get("setup");
    this.lab = this.setup.lab;
    this.howToStart = HOW_TO_START;
    /** @type {Code} */
    this.code = model.get("code");
    /** @type {Game | undefined} A change that the next message takes to the kernel. */
    this.unsent = undefined;
    this.view = newId(); // JupyterLab can show an output twice, and a notebook can be open in two tabs
    /** @type {number} The revision of the kernel's game on which this view's game is based. */
    this.revision = model.get("revision");
    /** @type {Map<string, (reply: Reply) => void>} */
    this.awaited = new Map();
    /** @type {(error: Error) => void} */
    this.interrupt = () => {};
    this.isOpen = true;
    this.isVisible = false;
    this.lastActivity = Date.now();
    this.listeners = new AbortController();
    this.stage = element("div");
    this.warning = element("div", { className: "play-host is-warning", role: "status" });
    this.download = element("div", { className: "play-host" });
    root.classList.add("play-widget");
    root.replaceChildren(this.warning, this.stage, this.download);
    const game = this.storedGame();
    this.store(game); // so that the kernel and the tab agree, although the stage stores only changes
    /** @type {Player} */
    this.player = new Player(this.stage, this, game);
    this.observer = new IntersectionObserver((changes) => (this.isVisible = changes[changes.length - 1].isIntersecting));
    /** @param {Reply & Stored} reply A reply to any view. */
    this.receive = (reply) => {
      this.follow(reply);
      this.awaited.get(reply.id)?.(reply);
    };
    // ipywidgets sets this class. Front ends that do not notice a restart get the warning about silence.
    model.on("comm_live_update", () => setTimeout(() => root.classList.contains("jupyter-widgets-disconnected") && this.disconnect()));
  }

  start() {
    const { signal } = this.listeners;
    for (const type of ["pointermove", "pointerdown", "keydown"]) addEventListener(type, () => (this.lastActivity = Date.now()), { signal, capture: true });
    this.observer.observe(this.stage);
    this.model.get("layout").on("msg:custom", this.receive); // see play_widget.py
    if (this.setup.challenge) this.player.choose(this.setup.challenge);
    this.player.refresh();
    this.pollForEdits();
  }

  close() {
    this.isOpen = false;
    this.listeners.abort();
    this.observer.disconnect();
    this.model.get("layout")?.off("msg:custom", this.receive);
    this.interrupt(new Error("Stopped."));
    this.player.pause();
  }

  disconnect() {
    this.close();
    this.stage.inert = true;
    this.warning.textContent = RESTARTED;
  }

  // ---- the kernel ----

  /**
   * Send a poll once, and any other message until the kernel replies. A kernel may discard its queue after a cell's error.
   * @type {(message: {type: string, [field: string]: unknown}) => Promise<Reply>}
   */
  async call(message) {
    const id = newId();
    /** @type {Promise<Reply>} */
    const replied = new Promise((resolve) => this.awaited.set(id, resolve));
    while (this.isOpen) {
      const game = this.unsent;
      try {
        this.model.send({ id, message, game, view: this.view, revision: this.revision });
      } catch {
        this.disconnect();
        break;
      }
      const reply = await Promise.race([replied, sleep(SILENCE_MS)]);
      if (!this.isOpen) break;
      if (reply) {
        this.awaited.delete(id);
        if (this.unsent === game) this.unsent = undefined;
        this.warning.textContent = "";
        this.noteCode(reply.code);
        return reply;
      }
      if (message.type === "poll") break;
      this.warning.textContent = SILENT;
    }
    this.awaited.delete(id);
    return { id, code: this.code, error: "The kernel has not replied." };
  }

  /**
   * Show the game that another view has changed.
   * @param {Stored} stored
   */
  follow({ game, revision, author }) {
    if (revision <= this.revision) return;
    this.revision = revision;
    if (author === this.view) return;
    this.unsent = undefined;
    this.player.continueWith(game);
  }

  /** @param {Code} code */
  noteCode(code) {
    if (code.version === this.code.version) return;
    this.code = code;
    this.lastActivity = Date.now();
    this.player.refresh();
  }

  async pollForEdits() {
    while (this.isOpen) {
      await sleep(POLL_MS);
      const isNeeded = (this.isVisible && !document.hidden) || this.unsent;
      if (isNeeded && Date.now() - this.lastActivity < UNATTENDED_MS) await this.call({ type: "poll" });
    }
  }

  // ---- the host ----

  /** @param {Question} question */
  ask(question) {
    const ticket = newId(), started = Date.now();
    let isStopped = false;
    const repeat = async () => {
      while (!isStopped) {
        const { result, error } = await this.call({ type: "ask", ticket, question });
        if (error) throw new Error(error);
        if (result) return JSON.parse(result);
        await sleep(Math.min((Date.now() - started) / 8, POLL_MS / 2));
      }
      return undefined;
    };
    return new Promise((resolve, reject) => {
      this.interrupt = reject;
      repeat().then(resolve, reject);
    }).finally(() => (isStopped = true));
  }

  stop() {
    this.interrupt(new Error("Stopped."));
    this.call({ type: "stop" });
  }

  /** @type {(file: GameFile, kind: "test" | "page") => Promise<string>} */
  async deliver({ name, text }, kind) {
    const { result, error } = await this.call({ type: "deliver", kind, name, text });
    URL.revokeObjectURL(this.download.querySelector("a")?.href ?? "");
    const link = () => element("a", { textContent: `Download ${name}`, download: name, href: URL.createObjectURL(new Blob([text], { type: "text/html" })) });
    this.download.replaceChildren(...(kind === "page" ? [link()] : []));
    return result ?? error ?? "";
  }

  isStub() {
    return this.code.isStub;
  }

  /** @param {string} goal */
  async example(goal) {
    const text = (goal === this.setup.challenge && this.setup.example) || (await this.call({ type: "example", goal })).result;
    return JSON.parse(text ?? "null") ?? undefined;
  }

  /**
   * Keep a game in the kernel, and in the browser's tab, where it outlasts a restart of the kernel.
   * @param {Game} game
   */
  store(game) {
    if (!this.isOpen) return;
    this.unsent = game;
    try {
      sessionStorage.setItem(`play ${this.setup.folder}`, JSON.stringify(game));
    } catch {
      // A sandboxed output has no storage.
    }
  }

  storedGame() {
    const { folder, seed } = this.setup;
    let game = this.model.get("game");
    if (game) return game;
    try {
      game = JSON.parse(sessionStorage.getItem(`play ${folder}`) ?? "null");
    } catch {
      // As in `store`.
    }
    return { seed: 1, options: {}, moves: [], time: 0, horizon: 0, ...game, ...(seed === null ? {} : { seed }) };
  }
}

export default {
  /** @param {{model: Model, el: HTMLElement}} context */
  render({ model, el }) {
    const host = new NotebookHost(model, el);
    // A separate output says what to do if no game appears, because a front end can fail to load this module.
    const hideAdvice = element("style", { textContent: `.play-advice-${host.lab} { display: none !important; }` });
    document.head.append(hideAdvice);
    host.start();
    return () => {
      host.close();
      hideAdvice.remove();
    };
  },
};
