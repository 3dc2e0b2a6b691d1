// The entry point for a finished recording, in a book's page, a shared file or a notebook without widgets.
/** @import { Recording } from "./types.js" */
import { make, prefersStillness } from "./html.js";
import { Screen } from "./screen.js";

/**
 * Show a recording in place of an element's contents. If it `plays`, it starts when it comes into view.
 * @type {(container: Element, recording: Recording, options?: {label?: string, plays?: boolean}) => void}
 */
export function showRecording(container, recording, { label = "", plays = false } = {}) {
  const screen = new Screen();
  if (label) screen.pictures.prepend(make("div", "play-label", label));
  container.replaceChildren(screen.element);
  screen.show(recording, false, recording.begin, recording.end);
  if (plays && !prefersStillness()) screen.run();
  new IntersectionObserver((changes) => {
    screen.playhead.isWaiting = screen.playhead.isRunning && !changes[changes.length - 1].isIntersecting;
  }).observe(screen.night);
}
