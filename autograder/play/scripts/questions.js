// The questions to a game's host. They are asked one at a time, and only answers about the latest moves and code count.
/** @import { Host, Question } from "../../report/viewer/scripts/types.js" */

const SLOW_MS = 2_000;

export class Questions {
  /**
   * @param {Host} host
   * @param {{onSlow: (isSlow: boolean) => void, onError: (error: Error) => void}} listeners
   */
  constructor(host, listeners) {
    this.host = host;
    this.listeners = listeners;
    this.version = 0; // of the moves and the code
    /** @type {Promise<unknown>} Resolves when the last question has been answered. */
    this.idle = Promise.resolve();
  }

  /**
   * Resolve to the host's answer, or to undefined if the version changes meanwhile or the host fails.
   * @type {(question: Question) => Promise<any>}
   */
  ask(question) {
    const { version, listeners } = this;
    return (this.idle = this.idle.then(async () => {
      if (version !== this.version) return undefined;
      const slow = setTimeout(listeners.onSlow, SLOW_MS, true);
      try {
        const answer = await this.host.ask(question);
        return version === this.version ? answer : undefined;
      } catch (error) {
        if (version === this.version) listeners.onError(/** @type {Error} */ (error));
        return undefined;
      } finally {
        clearTimeout(slow);
        listeners.onSlow(false);
      }
    }));
  }
}
