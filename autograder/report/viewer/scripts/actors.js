// The nodes and clients on the stage: a disc each, with its status beside it, and the links between them.
/** @import { Actor } from "./types.js" */
import { looks, make, makeButton, makeChip, makeSvg, setAttributes, setChildren, setText } from "./html.js";

// The elements of one actor. They are reused, so that the focus survives a change.
class ActorView {
  /** @param {string} id @param {(id: string) => void} select */
  constructor(id, select) {
    this.id = id;
    this.note = make("small");
    this.disc = makeButton("", () => select(id), "play-disc");
    this.disc.append(make("b", id.length > 3 ? "is-long" : "", id), this.note);
    this.status = make("div", "play-status");
    this.chips = make("div", "play-chips");
    this.element = make("div", "", this.disc, make("div", "play-card", this.status, this.chips));
  }

  /** @type {(actor: Actor, isSelected: boolean, canSelect: boolean) => void} */
  draw({ place, status, note = "", chips = [], look }, isSelected, canSelect) {
    this.element.className = `play-actor is-${place.side} ${looks(look)} ${isSelected ? "is-selected" : ""}`;
    this.element.style.cssText = `--x: ${place.x}%; --y: ${place.y}%`;
    setAttributes(this.disc, { "aria-label": [this.id, note, status].filter(Boolean).join(", "), "aria-pressed": isSelected });
    this.disc.disabled = !canSelect;
    setText(this.note, note);
    setText(this.status, status);
    this.status.title = status;
    this.chips.replaceChildren(...chips.map(makeChip));
  }
}

export class Actors {
  /** @param {(id: string) => void} select */
  constructor(select) {
    this.select = select;
    this.element = make("div", "play-actors");
    this.links = makeSvg("g", "play-links");
    /** @type {Map<string, ActorView>} */
    this.views = new Map();
    /** @type {unknown[]} */
    this.drawn = [];
  }

  /** @type {(actors: Actor[], selected: string, canSelect: boolean) => void} */
  draw(actors, selected, canSelect) {
    const inputs = [...actors, selected, canSelect];
    if (inputs.length === this.drawn.length && inputs.every((each, n) => each === this.drawn[n])) return;
    this.drawn = inputs;
    setChildren(this.element, actors.map((actor) => {
      const view = this.views.get(actor.id) ?? new ActorView(actor.id, this.select);
      this.views.set(actor.id, view);
      view.draw(actor, actor.id === selected, canSelect);
      return view.element;
    }));
    this.links.replaceChildren(...actors.flatMap(({ place, links = [], cut = [] }) => (
      actors.filter((other) => links.includes(other.id)).map((other) => setAttributes(makeSvg("line", cut.includes(other.id) ? "is-cut" : ""), {
        x1: `${place.x}%`, y1: `${place.y}%`, x2: `${other.place.x}%`, y2: `${other.place.y}%`,
      }))
    )));
  }
}
