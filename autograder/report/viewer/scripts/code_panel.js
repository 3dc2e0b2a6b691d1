// The debugger, and the rules for when it follows the cursor. In a game, its code and its fields open on request.
/** @import { Debugger } from "./debugger/debugger.js" */
/** @import { Cursor, Details, OpenLine } from "./types.js" */
import { make, makeButton, setAttributes, setText } from "./html.js";

const FOLLOW_MS = 250; // between two updates while time runs

export class CodePanel {
  /**
   * @param {{seek: (cursor: Cursor) => void, redraw: () => void, openLine?: OpenLine}} actions
   * @param {typeof Debugger} [DebuggerClass]
   */
  constructor({ seek, redraw, openLine }, DebuggerClass) {
    this.debugger = DebuggerClass && new DebuggerClass({
      seek: (/** @type {Cursor} */ cursor) => {
        this.isOpen = this.isSeeking = true;
        seek(cursor);
        this.isSeeking = false;
      },
      openLine,
    });
    this.isOpen = false;
    this.showsFields = false;
    this.isSeeking = false;
    /** @type {Details["code"]} */
    this.code = null;
    this.followed = "";
    this.followedAt = 0;
    this.codeNotice = make("div", "play-waiting-view");
    this.fieldsNotice = make("div", "play-waiting-view");
    this.element = make("div", "play-code", this.codeNotice, this.debugger?.element ?? "");
    this.fields = make("div", "play-fields", this.fieldsNotice, this.debugger?.fields ?? "");
    this.opener = makeButton("Code", () => {
      this.isOpen = !this.isOpen;
      redraw();
      this.element.scrollIntoView({ block: "nearest" });
    });
    this.fieldsOpener = makeButton("Fields", () => {
      this.showsFields = !this.showsFields;
      redraw();
      this.fields.scrollIntoView({ block: "nearest" });
    });
  }

  /** @param {Details["code"]} code */
  load(code) {
    if (code === this.code) return;
    Object.assign(this, { code, followed: "" });
    this.debugger?.load(code);
  }

  /**
   * Show the code and the fields, or `notice` in the place of a missing one.
   * @type {(shown: {code: boolean, fields: boolean, opener: boolean}, notices: {code: string, fields: string}) => void}
   */
  draw(shown, notices) {
    this.element.hidden = !shown.code;
    this.fields.hidden = !shown.fields;
    setAttributes(this.opener, { "aria-expanded": this.isOpen }).hidden = !shown.opener;
    setAttributes(this.fieldsOpener, { "aria-expanded": this.showsFields });
    setText(this.codeNotice, notices.code);
    setText(this.fieldsNotice, notices.fields);
    if (!this.debugger) return;
    this.debugger.element.hidden = !this.code || Boolean(notices.code);
    this.debugger.fields.hidden = !this.code || Boolean(notices.fields);
  }

  /**
   * Tell the debugger about a cursor, unless it has moved the cursor itself.
   * @type {(cursor: Cursor, isMoving: boolean) => void}
   */
  follow(cursor, isMoving) {
    const key = JSON.stringify(cursor), now = performance.now(), isVisible = !this.element.hidden || !this.fields.hidden;
    if (!this.code || !isVisible || key === this.followed || (isMoving && now - this.followedAt < FOLLOW_MS)) return;
    Object.assign(this, { followed: key, followedAt: now });
    if (!this.isSeeking) this.debugger?.follow(cursor);
  }
}
