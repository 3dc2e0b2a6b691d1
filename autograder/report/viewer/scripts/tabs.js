// The tabs that choose a view. The arrow keys step through time, so each tab is a button with its own stop of the Tab key.
import { make, makeButton, setAttributes } from "./html.js";

export class Tabs {
  /**
   * @param {string[]} names
   * @param {() => void} onChange
   */
  constructor(names, onChange) {
    this.chosen = names[0];
    this.buttons = new Map(names.map((name) => [name, makeButton(name, () => {
      this.chosen = name;
      onChange();
    }, "play-tab")]));
    this.element = setAttributes(make("div", "play-tabs", ...this.buttons.values()), { role: "group", "aria-label": "Views" });
  }

  /** @param {string[]} missing The views that this recording cannot show. */
  draw(missing) {
    if (missing.includes(this.chosen)) [this.chosen] = this.buttons.keys();
    for (const [name, button] of this.buttons) setAttributes(button, { "aria-pressed": name === this.chosen }).hidden = missing.includes(name);
  }
}
