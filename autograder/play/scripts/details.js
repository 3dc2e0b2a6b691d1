// When a game asks for its details. They take a longer replay than a move, so it asks only for what is visible, after a pause.
/** @import { Screen } from "../../report/viewer/scripts/screen.js" */
/** @import { Details, Question, Recording } from "../../report/viewer/scripts/types.js" */
/** @import { Questions } from "./questions.js" */

const PAUSE_MS = 400; // in which the next move can come first, because a replay that records state would delay it
const ALL = "*"; // as in details.py
const WAITING = "Replaying the game…", UNKNOWN = "The replay did not finish.";

export class GameDetails {
  /**
   * @param {Screen} screen
   * @param {Questions} questions
   * @param {(question: Partial<Question>) => Promise<Details | undefined>} ask
   */
  constructor(screen, questions, ask) {
    this.screen = screen;
    this.questions = questions;
    this.ask = ask;
    /** @type {{recording: Recording, subject: string} | undefined} The last question. */
    this.asked = undefined;
    /** @type {{version: number, subject: string} | undefined} That of the screen's details. */
    this.known = undefined;
    this.timer = 0;
    /** @type {Promise<void>} Resolves when the last question has been answered. */
    this.loading = Promise.resolve();
  }

  // Return the nodes whose state is visible: all, one, or "" for none. Return undefined if no details are visible.
  neededSubject() {
    const { code, cursor, tabs } = this.screen;
    if (code.isOpen) return ALL;
    if (code.showsFields && cursor.node) return cursor.node;
    return tabs.chosen === "Sequence" ? "" : undefined;
  }

  cancel() {
    clearTimeout(this.timer);
    Object.assign(this, { asked: undefined, timer: 0 });
  }

  /** @param {Recording} recording */
  update(recording) {
    const subject = this.neededSubject(), { asked } = this;
    if (subject === undefined && this.timer) this.cancel();
    if (subject !== undefined && !(asked?.recording === recording && covers(asked.subject, subject))) {
      this.cancel();
      const question = (this.asked = { recording, subject });
      this.timer = window.setTimeout(() => (this.loading = this.load(question)), subject ? PAUSE_MS : 0);
    }
    this.markMissing(subject ?? "");
  }

  /**
   * Withdraw the details of other moves or code. Those of a shorter recording of the same game are still true.
   * @param {string} subject
   */
  markMissing(subject) {
    const { screen, known } = this, before = JSON.stringify([screen.details === WAITING, screen.missing]);
    if (known?.version !== this.questions.version) screen.details = WAITING;
    screen.missing = { code: known?.subject === ALL ? "" : WAITING, fields: known && covers(known.subject, subject) ? "" : WAITING };
    if (before !== JSON.stringify([screen.details === WAITING, screen.missing])) screen.draw();
  }

  /** @param {{recording: Recording, subject: string}} question */
  async load(question) {
    const { screen } = this, { version } = this.questions, { recording, subject } = question;
    this.timer = 0;
    const details = await this.ask({ wants: "details", subject, until: recording.end / 1e6 });
    if (version !== this.questions.version) return;
    this.known = { version, subject };
    screen.details = details ?? UNKNOWN;
    screen.draw();
    if (subject === ALL && recording.stop && screen.playhead.time >= recording.end) screen.goToViolation();
  }
}

/** @type {(recorded: string, needed: string) => boolean} */
const covers = (recorded, needed) => !needed || recorded === ALL || recorded === needed;
