// The nodes and clients on the stage: a disc each, with its status and buttons beside it, and the links between them.
/** @import { Actor, Button, Field, Move } from "./types.js" */
import { looks, make, makeButton, makeChip, makeSvg, setAttributes, setChildren, setEnabled, setText } from "./html.js";

/** @typedef {{select: (id: string) => void, move: (choose: () => Move, needsPicture: boolean) => void}} ActorActions */
/** @typedef {"playing" | "stopped" | "watching"} Mode Whether the player can make moves, can only select actors, or neither. */

// The elements of one actor. They are reused, so that the focus and typed text survive a change.
class ActorView {
  /** @param {string} id @param {ActorActions} actions */
  constructor(id, actions) {
    this.id = id;
    this.actions = actions;
    this.note = make("small");
    this.disc = makeButton("", () => actions.select(id), "play-disc");
    this.disc.append(make("b", id.length > 3 ? "is-long" : "", id), this.note);
    this.status = make("div", "play-status");
    this.chips = make("div", "play-chips");
    this.controls = make("div", "play-actions");
    this.element = make("div", "", this.disc, make("div", "play-card", this.status, this.chips, this.controls));
    /** @type {Map<string, HTMLElement>} */
    this.fields = new Map();
    /** @type {HTMLButtonElement[]} */
    this.buttons = [];
    /** @type {Button[]} */
    this.offered = [];
  }

  /** @type {(actor: Actor, isSelected: boolean, mode: Mode) => void} */
  draw({ place, status, note = "", chips = [], buttons = [], look }, isSelected, mode) {
    this.element.className = `play-actor is-${place.side} ${place.y > 50 ? "is-low" : ""} ${looks(look)} ${isSelected ? "is-selected" : ""}`;
    this.element.style.cssText = `--x: ${place.x}%; --y: ${place.y}%`;
    setAttributes(this.disc, { "aria-label": [this.id, note, status].filter(Boolean).join(", "), "aria-pressed": isSelected });
    this.disc.disabled = mode === "watching";
    setText(this.note, note);
    setText(this.status, status);
    this.status.title = status;
    this.chips.replaceChildren(...chips.map(makeChip));
    this.offered = buttons;
    const fields = buttons.flatMap((button) => button.fields ?? []).map((field) => this.drawField(field));
    setChildren(this.controls, [...new Set(fields), ...buttons.map((button, n) => this.drawButton(button, n, mode === "playing"))]);
  }

  /** @param {Field} field */
  drawField(field) {
    if (!this.fields.has(field.name)) {
      const input = setAttributes(make("input"), { "aria-label": `${this.id} ${field.name}`, autocapitalize: "off", autocomplete: "off", spellcheck: false });
      input.onkeydown = (event) => {
        if (event.key !== "Enter" || event.ctrlKey || event.metaKey || event.shiftKey || event.isComposing) return;
        this.buttons[this.offered.findIndex((button) => button.fields?.some((each) => each.name === field.name))].click();
      };
      this.fields.set(field.name, make("label", "play-field", make("small", "", field.name), input));
    }
    this.inputOf(field).placeholder = field.default;
    return /** @type {HTMLElement} */ (this.fields.get(field.name));
  }

  /** @param {Field} field */
  inputOf(field) {
    return /** @type {HTMLInputElement} */ (this.fields.get(field.name)?.lastChild);
  }

  /** @type {(button: Button, position: number, canMove: boolean) => HTMLElement} */
  drawButton({ label, enabled = true, is_extra: isExtra = false }, position, canMove) {
    const element = (this.buttons[position] ??= makeButton("", () => this.press(this.offered[position])));
    setText(element, label);
    setAttributes(element, { "aria-label": `${label} ${this.id}` }).classList.toggle("is-extra", isExtra);
    setEnabled(element, enabled && canMove);
    return element;
  }

  /**
   * Make a button's move. One with fields waits for the picture after the earlier moves, which has its defaults, and to
   * which the game returns if Python refuses the typed text.
   * @param {Button} button
   */
  press({ move, takes_id: takesId = true, arguments: fixed = [], fields = [] }) {
    const inputs = fields.map((field) => this.inputOf(field)), typed = inputs.map((input) => input.value);
    const choose = () => [move, ...(takesId ? [this.id] : []), ...fixed, ...inputs.map((input, n) => typed[n] || input.placeholder)];
    this.actions.move(choose, fields.length > 0);
  }
}

export class Actors {
  /** @param {ActorActions} actions */
  constructor(actions) {
    this.actions = actions;
    this.element = make("div", "play-actors");
    this.links = makeSvg("g", "play-links");
    /** @type {Map<string, ActorView>} */
    this.views = new Map();
    /** @type {unknown[]} */
    this.drawn = [];
  }

  /** @type {(actors: Actor[], selected: string, mode: Mode) => void} */
  draw(actors, selected, mode) {
    const inputs = [...actors, selected, mode];
    if (inputs.length === this.drawn.length && inputs.every((each, n) => each === this.drawn[n])) return;
    this.drawn = inputs;
    setChildren(this.element, actors.map((actor) => {
      const view = this.views.get(actor.id) ?? new ActorView(actor.id, this.actions);
      this.views.set(actor.id, view);
      view.draw(actor, actor.id === selected, mode);
      return view.element;
    }));
    this.links.replaceChildren(...actors.flatMap(({ place, links = [], cut = [] }) => (
      actors.filter((other) => links.includes(other.id)).map((other) => setAttributes(makeSvg("line", cut.includes(other.id) ? "is-cut" : ""), {
        x1: `${place.x}%`, y1: `${place.y}%`, x2: `${other.place.x}%`, y2: `${other.place.y}%`,
      }))
    )));
  }
}
