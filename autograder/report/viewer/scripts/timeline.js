// The slider through time, with a mark for each move of a game, and one for a test's violation.
/** @import { Reel } from "./reel.js" */
import { formatTime, make, makeButton, setAttributes } from "./html.js";

const LENGTHS = [1, 2, 4, 8, 15, 30, 60, 90].map((seconds) => seconds * 1e6); // of a live game's timeline, whose marks should rarely shift

export class Timeline {
  /**
   * @param {(time: number) => void} seek
   * @param {() => void} goToViolation
   */
  constructor(seek, goToViolation) {
    this.seek = seek;
    this.violation = setAttributes(makeButton("✗", goToViolation, "play-violation"), { title: "Go to the failure", "aria-label": "Go to the failure" });
    this.slider = setAttributes(make("input"), { type: "range", "aria-label": "Time", title: "Arrow keys step through the events, and with Shift through the moves." });
    this.slider.oninput = () => seek(this.slider.valueAsNumber);
    this.marks = make("div", "play-marks");
    this.element = make("div", "play-timeline", this.marks, this.slider);
    /** @type {{reel?: Reel, max?: number}} */
    this.drawn = {};
  }

  /** @type {(reel: Reel, time: number, horizon: number, canGrow: boolean) => void} */
  draw(reel, time, horizon, canGrow) {
    const min = reel.recording.begin, max = (canGrow && LENGTHS.find((length) => length > horizon)) || Math.max(horizon, min + 1);
    /** @type {(when: number) => string} */
    const percent = (when) => `${100 * (when - min) / (max - min)}%`;
    setAttributes(this.slider, { min, max, "aria-valuetext": formatTime(time) }).valueAsNumber = Math.round(time);
    this.element.style.cssText = `--now: ${percent(time)}; --seen: ${percent(horizon)}`;
    if (this.drawn.reel === reel && this.drawn.max === max) return;
    this.drawn = { reel, max };
    this.marks.replaceChildren(...reel.marks.map((mark, n) => {
      const button = makeButton("", () => this.seek(mark.end), "play-mark"), title = `Move ${n + 1}: ${mark.text}`;
      button.style.left = percent(mark.begin);
      return setAttributes(button, { title, "aria-label": title, tabindex: -1 });
    }));
    const violation = reel.recording.details?.violation;
    if (!violation) return;
    this.violation.style.left = percent(Math.max(min, Math.min(violation.time, max)));
    this.marks.append(this.violation);
  }
}
