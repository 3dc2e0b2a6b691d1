// The code panel and the fields panel.
import { make } from "../html.js";

export class Debugger {
  /** @param {object} host */
  constructor(host) {
    this.host = host;
    this.element = make("div");
    this.fields = make("div");
    /** @type {(code: unknown) => void} */
    this.load = () => {};
    this.open = () => {};
    /** @type {(cursor: object) => void} */
    this.follow = () => {};
    /** @type {(event: KeyboardEvent) => boolean} */
    this.onKey = () => false;
  }
}
