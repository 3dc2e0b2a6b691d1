// The controls of a whole game, above the stage, and a line for notices below it.
/** @import { Game, Options, Recording } from "../../report/viewer/scripts/types.js" */
import { make, makeButton, setAttributes, setChildren } from "../../report/viewer/scripts/html.js";

export class Toolbar {
  /** @param {{restart: (changes?: {seed?: number, options?: Options}) => void, save: () => void, share: () => void}} actions */
  constructor({ restart, save, share }) {
    this.restart = restart;
    this.menus = make("span", "play-options");
    /** @type {Map<string, HTMLSelectElement>} */
    this.menuOf = new Map();
    this.seed = setAttributes(make("input"), { type: "number", min: 0, max: 999_999_999, required: true });
    this.drawnSeed = NaN;
    this.seed.onchange = () => this.seed.reportValidity() && restart({ seed: this.seed.valueAsNumber });
    const seed = setAttributes(make("label", "play-seed", "Seed", this.seed), { title: "Another seed gives other timeouts and delays." });
    const buttons = [makeButton("Reset", () => restart()), makeButton("Save as a test", save), makeButton("Share this game", share)];
    this.element = make("div", "play-bar play-toolbar", this.menus, seed, ...buttons);
  }

  /** @type {(game: Game, offered: Recording["offered"]) => void} */
  draw(game, offered) {
    // A running game is drawn again with each longer recording, while the player may be typing another seed.
    if (!this.seed.matches(":focus") || game.seed !== this.drawnSeed) this.seed.value = String(game.seed);
    this.drawnSeed = game.seed;
    setChildren(this.menus, offered.map(({ name, choices }) => {
      const menu = this.menuOf.get(name) ?? make("select", "play-button", ...choices.map(([, label]) => make("option", "", label)));
      this.menuOf.set(name, setAttributes(menu, { "aria-label": name }));
      menu.selectedIndex = Math.max(0, choices.findIndex(([value]) => value === game.options[name]));
      menu.onchange = () => this.restart({ options: { [name]: choices[menu.selectedIndex][0] } });
      return menu;
    }));
  }
}

export class Notice {
  constructor() {
    this.element = setAttributes(make("div", "play-bar play-notice"), { role: "status" });
    this.key = "";
  }

  /**
   * Show a sentence, with a button for each action. `key` identifies it for `clear`.
   * @type {(text: string, actions?: Record<string, () => void>, key?: string) => void}
   */
  show(text, actions = {}, key = "") {
    const hadFocus = this.element.contains(document.activeElement);
    const buttons = Object.entries(actions).map(([label, action]) => makeButton(label, action));
    this.key = key;
    this.element.replaceChildren(...(text ? [make("span", "play-detail", text), ...buttons] : []));
    if (hadFocus) /** @type {HTMLElement | null | undefined} */ (this.element.parentElement?.querySelector(".play-run"))?.focus({ preventScroll: true });
  }

  /** @param {string} key */
  clear(key) {
    if (this.key === key) this.show("");
  }
}
