// The bar below the stage, with the moves of the selected node or message. Its place and its size never change.
/** @import { Reel } from "../../report/viewer/scripts/reel.js" */
/** @import { Screen } from "../../report/viewer/scripts/screen.js" */
/** @import { Actor, Field, Flight, Move } from "../../report/viewer/scripts/types.js" */
import { messageMove } from "./history.js";
import { formatTime, make, makeButton, setAttributes, setChildren, setEnabled, setText } from "../../report/viewer/scripts/html.js";
import { isHeld, isUnderway } from "../../report/viewer/scripts/reel.js";

/** @type {(actor: Actor | undefined) => Field[]} */
const fieldsOf = (actor) => actor?.buttons?.flatMap((button) => button.fields ?? []) ?? [];

// Its elements are reused, so that the focus and typed text survive a change.
export class ActionBar {
  /**
   * @param {Screen} screen
   * @param {(move: Move) => void} move
   */
  constructor(screen, move) {
    this.screen = screen;
    this.move = move;
    this.subject = make("b");
    this.words = make("span");
    this.text = make("div", "play-subject", this.subject, " ", this.words);
    this.boxes = make("div", "play-boxes");
    this.moves = make("div", "play-moves");
    /** @type {Map<string, {label: HTMLElement, input: HTMLInputElement}>} The text boxes by name, which all nodes share. */
    this.inputs = new Map();
    /** @type {HTMLButtonElement[]} */
    this.buttons = [];
    this.drop = makeButton("Drop", () => this.moveMessage("drop"));
    this.hold = makeButton("Hold", () => this.moveMessage("hold"));
    this.element = setAttributes(make("div"), { role: "group", "aria-label": "Moves", tabindex: -1 });
    screen.scene.stage.after(this.element);
    screen.scene.stage.onclick = ({ target }) => /** @type {Element} */ (target).closest("button") && this.enter();
  }

  // After a selection, Tab leads to its first move, and not through the other nodes and messages.
  enter() {
    this.element.focus({ preventScroll: true });
    this.element.scrollIntoView({ block: "nearest" });
  }

  /** @param {string} id */
  actorOf(id) {
    const { reel, time } = this.screen.playhead;
    return reel?.actorsAt(time).find((each) => each.id === id);
  }

  draw() {
    const { screen, element } = this, { reel, time } = screen.playhead, hadFocus = element.contains(document.activeElement);
    element.hidden = !screen.isLive;
    if (!reel || element.hidden) return;
    const actor = this.actorOf(screen.selection.actor), flight = reel.byNumber.get(screen.selection.message);
    const canMove = !reel.recording.stop || time < reel.recording.end;
    // A row of the Sequence or the Log selects both a node and a message.
    if (flight && (!actor || isUnderway(flight, time))) this.drawMessage(flight, reel, time, canMove);
    else if (actor) this.drawActor(actor, canMove);
    else this.drawInvitation(reel);
    if (hadFocus && !element.contains(document.activeElement)) element.focus({ preventScroll: true });
  }

  /** @type {(kind: string, subject: string, words: string, controls: HTMLElement[]) => void} */
  fill(kind, subject, words, controls) {
    setAttributes(this.element, { class: `play-actions for-${kind}` });
    setText(this.subject, subject);
    setText(this.words, words);
    setChildren(this.element, [setAttributes(this.text, { title: words }), ...controls]);
  }

  /** @param {Reel} reel */
  drawInvitation(reel) {
    const labels = new Set(reel.actorsAt(reel.recording.begin).flatMap(({ buttons = [] }) => buttons.map(({ label }) => label)));
    this.fill("nothing", "Select a node", `for its moves: ${[...labels].join(", ")}.\nSelect a message to drop or hold it.`, []);
  }

  // ---- a node ----

  /** @type {(actor: Actor, canMove: boolean) => void} */
  drawActor(actor, canMove) {
    const { id, buttons = [] } = actor;
    setChildren(this.boxes, [...new Set(fieldsOf(actor).map((field) => this.drawField(field, id)))]);
    setChildren(this.moves, buttons.map(({ label, enabled = true }, n) => {
      const button = (this.buttons[n] ??= makeButton("", () => this.press(n)));
      setText(button, label);
      return setEnabled(setAttributes(button, { "aria-label": `${label} ${id}` }), enabled && canMove);
    }));
    this.fill("node", id, buttons.length ? "" : "has no moves.", [this.boxes, this.moves, this.screen.code.fieldsOpener]);
  }

  /** @type {(field: Field, id: string) => HTMLElement} */
  drawField(field, id) {
    const { label, input } = this.inputs.get(field.name) ?? this.addField(field.name);
    setAttributes(input, { "aria-label": `${id} ${field.name}`, placeholder: field.default });
    return label;
  }

  /** @param {string} name */
  addField(name) {
    const input = setAttributes(make("input"), { autocapitalize: "off", autocomplete: "off", spellcheck: false });
    input.onkeydown = (event) => {
      if (event.key !== "Enter" || event.ctrlKey || event.metaKey || event.shiftKey || event.isComposing) return;
      const { buttons = [] } = this.actorOf(this.screen.selection.actor) ?? {};
      this.buttons[buttons.findIndex(({ fields }) => fields?.some((each) => each.name === name))].click();
    };
    const parts = { label: make("label", "play-field", make("small", "", name), input), input };
    this.inputs.set(name, parts);
    return parts;
  }

  /**
   * Make a button's move. One with fields waits for the picture after the earlier moves, which has its defaults, and to
   * which the game returns if Python refuses the typed text.
   * @param {number} position
   */
  press(position) {
    const { screen } = this, id = screen.selection.actor, { buttons = [] } = this.actorOf(id) ?? {};
    const { move, takes_id: takesId = true, fields = [] } = buttons[position];
    const typed = fields.map(({ name }) => this.inputs.get(name)?.input.value);
    screen.inTurn(async () => {
      if (fields.length) await screen.owner?.extend(0);
      const current = fieldsOf(this.actorOf(id));
      const values = fields.map((field, n) => typed[n] || (current.find(({ name }) => name === field.name) ?? field).default);
      this.move([move, ...(takesId ? [id] : []), ...values]);
    });
  }

  // ---- a message ----

  /** @type {(flight: Flight, reel: Reel, time: number, canMove: boolean) => void} */
  drawMessage(flight, reel, time, canMove) {
    setText(this.hold, isHeld(flight, time) ? "Release" : "Hold");
    setChildren(this.moves, [this.drop, this.hold].map((button) => setEnabled(button, canMove && isUnderway(flight, time))));
    const hasEnded = flight.sent <= time && !isUnderway(flight, time);
    const fate = hasEnded ? ` (${flight.isLost ? "lost" : "arrived"} at ${formatTime(flight.ended ?? 0)})` : "";
    this.fill("message", reel.routeOf(flight), flight.label.description + fate, [this.moves]);
  }

  /** @param {"drop" | "hold"} verb Holding a held message releases it. */
  moveMessage(verb) {
    const { screen } = this, { reel, time } = screen.playhead, flight = reel?.byNumber.get(screen.selection.message);
    if (reel && flight) this.move(messageMove(verb === "hold" && isHeld(flight, time) ? "release" : verb, flight, reel, Math.round(time)));
    screen.deselect();
  }
}
