// The suggestions and challenges: a row of their titles, and the text, hint and buttons of the chosen one.
/** @import { Goal, Options, Recording } from "../../report/viewer/scripts/types.js" */
import { make, makeButton, setAttributes, setChildren, setText } from "../../report/viewer/scripts/html.js";

export class Goals {
  /** @param {{show: (id: string) => void, setUp: (options: Options) => void, onChoose: (id: string) => void}} actions */
  constructor(actions) {
    this.actions = actions;
    this.chosen = "";
    /** @type {Goal | undefined} */
    this.goal = undefined;
    /** @type {string[]} The goals that have a tick. */
    this.reached = [];
    /** @type {Map<string, HTMLElement>} */
    this.titles = new Map();
    this.list = make("div", "play-bar");
    this.text = make("span", "play-detail");
    this.hint = make("div", "play-hint");
    this.hintButton = makeButton("Hint", () => {
      this.showHint(this.hint.hidden);
      this.hint.scrollIntoView({ block: "nearest" });
    });
    this.setUp = makeButton("", () => this.goal && actions.setUp(this.goal.options));
    this.show = makeButton("Show me", () => this.goal && actions.show(this.goal.id));
    const task = make("div", "play-bar play-task", this.text, this.setUp, this.hintButton, this.show);
    this.element = setAttributes(make("div", "play-goals", this.list, task, this.hint), { role: "group", "aria-label": "Things to try" });
    this.element.hidden = true;
    this.showHint(false);
  }

  /** @param {boolean} isShown */
  showHint(isShown) {
    this.hint.hidden = !isShown;
    setAttributes(this.hintButton, { "aria-expanded": isShown });
  }

  /** @param {string} id */
  choose(id) {
    this.chosen = id;
    this.showHint(false);
    this.actions.onChoose(id);
  }

  /**
   * Draw the goals. Beside a recording of our solution, they are the challenges, and choosing one shows it.
   * Those that were reached `earlier` keep their ticks.
   * @type {(recording: Recording, time: number, isLive: boolean, earlier?: string[]) => void}
   */
  draw(recording, time, isLive, earlier = []) {
    const goals = recording.goals.filter((goal) => isLive || goal.can_show);
    /** @type {(goal: Goal) => boolean} */
    const isReached = (goal) => (goal.reached !== null && goal.reached <= time) || (isLive && earlier.includes(goal.id));
    this.reached = goals.filter(isReached).map(({ id }) => id);
    const suggested = isLive ? goals.find((each) => !isReached(each)) ?? goals.at(-1) : undefined;
    const goal = (this.goal = goals.find((each) => each.id === this.chosen) ?? suggested);
    setChildren(this.list, goals.map((each) => {
      const title = this.titles.get(each.id) ?? makeButton("", () => {});
      title.onclick = () => (isLive ? this.choose(each.id) : this.actions.show(each.id));
      this.titles.set(each.id, title);
      setText(title, isReached(each) ? `✓ ${each.title}` : each.title);
      return setAttributes(title, { class: `play-button play-goal${isReached(each) ? " is-reached" : ""}`, "aria-pressed": each === goal });
    }));
    this.element.hidden = !goals.length;
    const missing = recording.offered.filter(({ name }) => goal && name in goal.options && goal.options[name] !== recording.options[name]);
    const labels = missing.map(({ name, choices }) => choices.find(([value]) => value === goal?.options[name])?.[1].toLowerCase());
    const task = goal ? `${isReached(goal) ? "Done" : isLive ? "Try" : "Challenge"}: ${goal.text}` : "Choose a challenge to watch it.";
    setText(this.text, task);
    setText(this.hint, goal?.hint ?? "");
    setText(this.setUp, `Use ${labels.join(" and ")}`);
    this.setUp.hidden = !isLive || !missing.length;
    this.hintButton.hidden = !isLive || !goal?.hint;
    this.show.hidden = !isLive || !goal?.can_show;
  }
}
