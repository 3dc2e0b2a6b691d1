// Adds the controls to the MapReduce figure, and shows the frame that they lead to.
(() => {
  "use strict";

  /** @typedef {{event: string, dead: string | null, moves: Record<string, number>, parts: number[]}} Frame */

  /** @param {string} name @param {Record<string, string>} attributes @param {...(Node | string)} children */
  function make(name, attributes = {}, ...children) {
    const element = document.createElement(name);
    for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, value);
    element.append(...children);
    return element;
  }

  /** @param {SVGElement} part */
  function slideIn(part) {
    const frames = [{ translate: part.dataset.from, opacity: 0.6, easing: "ease-in-out" }, { translate: "0 0", opacity: 1, offset: 0.75 }];
    const animation = part.animate(frames, 1100);
    if (part.hasAttribute("data-transient")) {
      part.style.display = "inline";
      animation.onfinish = () => part.remove();
    }
  }

  /** @param {Element} figure */
  function activate(figure) {
    const data = /** @type {HTMLScriptElement} */ (figure.querySelector("script"));
    /** @type {{designs: Record<string, number[]>, workers: string[], frames: Frame[], parts: string[]}} */
    const { designs, workers, frames, parts } = JSON.parse(data.textContent);
    const drawing = /** @type {SVGSVGElement} */ (figure.querySelector("svg")), status = make("p", { role: "status" });
    const description = drawing.getAttribute("aria-label") ?? "";
    let [design] = Object.keys(designs), path = designs[design]; // the frames from the job's start until now
    const current = () => frames[path[path.length - 1]];

    // A button that had `disabled` would lose the keyboard's focus.
    /** @param {string} label @param {() => void} action */
    function button(label, action) {
      const element = make("button", { type: "button" }, label);
      element.addEventListener("click", () => element.getAttribute("aria-disabled") === "true" || action());
      return element;
    }

    /** @param {number[]} newPath */
    function show(newPath) {
      path = newPath;
      const { event, dead, moves } = current(), isOpening = path.at(-1) === designs[design].at(-1);
      drawing.innerHTML = current().parts.map((number) => parts[number]).join("");
      drawing.setAttribute("aria-label", isOpening ? description : event);
      status.textContent = isOpening ? `${event} Kill a worker now, or start over and step through the job.` : event;
      for (const each of choices) each.setAttribute("aria-pressed", String(each.textContent === design));
      for (const each of [restart, back]) each.setAttribute("aria-disabled", String(path.length === 1));
      step.setAttribute("aria-disabled", String(!("step" in moves)));
      workers.forEach((worker, i) => {
        kills[i].setAttribute("aria-disabled", String(!(worker in moves)));
        kills[i].textContent = worker === dead ? `${worker} is dead` : `Kill ${worker}`;
        kills[i].classList.toggle("shuffle-dead", worker === dead);
      });
    }

    /** @param {string} name */
    function move(name) {
      const before = current();
      show([...path, before.moves[name]]);
      if (matchMedia("(prefers-reduced-motion: reduce)").matches) return;
      const drawn = /** @type {SVGElement[]} */ ([...drawing.children]);
      drawn.filter((part, i) => part.dataset.from && !before.parts.includes(current().parts[i])).forEach(slideIn);
    }

    const choices = Object.keys(designs).map((name) => button(name, () => {
      design = name;
      show(designs[name]);
    }));
    const restart = button("Start over", () => show(path.slice(0, 1)));
    const back = button("Back", () => show(path.slice(0, -1)));
    const step = button("Step", () => move("step"));
    const kills = workers.map((worker) => button("", () => move(worker)));
    figure.append(make("div", { class: "figure-controls" }, make("span", {}, "Design:"), ...choices, ...kills, restart, back, step, status));
    figure.setAttribute("data-live", "");
    show(path);
  }

  for (const figure of document.querySelectorAll(".book-shuffle:not([data-live])")) activate(figure);
})();
