// The Sequence and the Log behind their tabs. Each is built when it is first shown, and follows the cursor only while it is.
/** @import { Reel } from "./reel.js" */
/** @import { Sequence } from "./sequence/sequence.js" */
/** @import { Cursor, Details } from "./types.js" */
import { make, setChildren, setText } from "./html.js";
import { linesOfGame, linesOfTable } from "./log/lines.js";
import { Log } from "./log/log.js";

export class Views {
  /**
   * @param {(cursor: Cursor) => void} choose Called when the reader selects an event.
   * @param {typeof Sequence} [SequenceClass]
   */
  constructor(choose, SequenceClass) {
    this.SequenceClass = SequenceClass;
    this.choose = choose;
    this.element = make("div", "play-view");
    this.waiting = make("div", "play-waiting-view");
    /** @type {Sequence | undefined} */
    this.sequence = undefined;
    /** @type {Log | undefined} */
    this.log = undefined;
    /** @type {Sequence | Log | undefined} */
    this.current = undefined;
    /** @type {{sequence?: Details, log?: Reel}} */
    this.sources = {};
  }

  /**
   * Draw the view of a tab, up to the time `limit`. `details` is a sentence as long as they are unknown.
   * @type {(tab: string, reel: Reel, details: Details | string, cursor: Cursor, limit: number) => void}
   */
  draw(tab, reel, details, cursor, limit) {
    this.element.hidden = tab === "Stage";
    if (tab === "Stage") this.current = undefined;
    else if (tab === "Log") this.current = this.logOf(reel);
    else this.current = typeof details === "string" ? undefined : this.sequenceOf(details);
    setText(this.waiting, typeof details === "string" ? details : "");
    setChildren(this.element, [this.current?.element ?? this.waiting]);
    this.current?.show(cursor, limit);
  }

  /** @param {Reel} reel */
  logOf(reel) {
    const log = (this.log ??= new Log(this.choose)), table = reel.recording.details?.log;
    if (this.sources.log !== (this.sources.log = reel)) log.load(table ? linesOfTable(table) : linesOfGame(reel));
    return log;
  }

  /** @param {Details} details */
  sequenceOf(details) {
    if (!this.SequenceClass || this.sources.sequence === (this.sources.sequence = details)) return this.sequence;
    const legend = make("div", "run-below");
    legend.innerHTML = details.legend; // html.py has escaped the run's text in it
    const summary = /** @type {Element} */ (legend.querySelector("summary"));
    const sequence = new this.SequenceClass(details.drawing, summary, (row) => this.choose(sequence.cursorOf(row)));
    summary.after(...legend.querySelectorAll(".run-inferred"));
    sequence.element.append(legend);
    return (this.sequence = sequence);
  }
}
