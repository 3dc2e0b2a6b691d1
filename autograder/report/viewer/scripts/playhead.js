// The moment on the stage, and the animation that moves it through a recording.
/** @import { Reel } from "./reel.js" */
import { prefersStillness } from "./html.js";

/** @type {[number, string][]} Virtual seconds per real second. 0 is the recording's own pace. */
export const SPEEDS = [[0, "Auto speed"], [0.01, "1/100 speed"], [0.1, "1/10 speed"], [1, "Real speed"], [5, "5 times faster"]];
const GLIDE_MS = 400; // of the last stretch before an event
const LONGEST_FRAME_MS = 100; // a hidden tab gets no frames

export class Playhead {
  /** @param {() => void} onChange */
  constructor(onChange) {
    this.onChange = onChange;
    /** @type {Reel | undefined} */
    this.reel = undefined;
    this.time = 0;
    this.horizon = 0; // the latest moment that has been shown
    this.speed = 0;
    this.rate = 0; // microseconds per real millisecond, in the last frame
    this.isRunning = false;
    this.isWaiting = false; // for a new recording, or until the stage is visible again
    this.pausesAt = Infinity;
    /** @type {{to: number, rate: number} | undefined} */
    this.glide = undefined;
    this.request = 0;
  }

  /** @param {number} time */
  within(time) {
    const { begin = 0, end = 0 } = this.reel?.recording ?? {};
    return Math.max(begin, Math.min(time, end));
  }

  /** @param {number} time */
  set(time) {
    this.time = this.within(time);
    this.horizon = Math.max(this.horizon, this.time);
    this.onChange();
  }

  run(pausesAt = Infinity) {
    Object.assign(this, { isRunning: true, glide: undefined, pausesAt });
    this.animate();
  }

  // A glide ends at its event, so that the next action starts there however quickly it follows.
  pause() {
    this.jump(this.glide?.to ?? Math.round(this.time));
  }

  /**
   * Stop at a moment, without first completing a glide.
   * @param {number} time
   */
  jump(time) {
    Object.assign(this, { isRunning: false, glide: undefined, rate: 0 });
    cancelAnimationFrame(this.request);
    this.set(time);
  }

  /** @param {number} time */
  seek(time) {
    this.pause();
    this.set(time);
  }

  /**
   * Go to a later moment, and animate the last stretch so that the eye can follow its messages.
   * @param {number} to
   */
  glideTo(to) {
    const latency = this.reel?.recording.latency ?? 0;
    if (prefersStillness()) return this.seek(to);
    this.seek(Math.max(this.time, to - 1.1 * latency));
    this.glide = { to, rate: latency / GLIDE_MS };
    this.animate();
  }

  animate() {
    cancelAnimationFrame(this.request);
    /** @type {number | undefined} */
    let last;
    /** @type {FrameRequestCallback} */
    const frame = (now) => {
      this.request = requestAnimationFrame(frame);
      if (this.reel && !this.isWaiting) this.advance(this.reel, Math.min(now - (last ?? now), LONGEST_FRAME_MS));
      last = now;
    };
    this.request = requestAnimationFrame(frame);
    this.onChange();
  }

  /** @type {(reel: Reel, milliseconds: number) => void} */
  advance(reel, milliseconds) {
    const fixed = this.glide?.rate ?? this.speed * 1000;
    const { rate, until } = fixed ? { rate: fixed, until: Infinity } : reel.paceAt(this.time);
    const { stop, end } = reel.recording, last = Math.min(this.glide?.to ?? this.pausesAt, stop ? end : Infinity);
    const time = Math.min(this.time + rate * milliseconds, until, last);
    this.rate = rate;
    if (time < last) this.set(time);
    else this.seek(last);
  }
}
