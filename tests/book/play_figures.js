// Step through every figure of the page as a reader would, and return the problems found.
async () => {
  const problems = [], shown = (node) => node.checkVisibility({ visibilityProperty: true });
  const drawn = () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)));
  const report = (problem, node) => problems.push(`${problem}: ${node.getAttribute("aria-label") || node.className}`);

  async function move(input, value) {
    input.value = value;
    input.dispatchEvent(new Event("input", { bubbles: true }));
    await drawn();
  }

  async function diagram(figure) {
    if (!figure.hasAttribute("data-live")) return report("the diagram is not interactive", figure);
    const rows = figure.querySelectorAll(".run-live svg .row").length;
    if (!rows) return report("nothing is drawn", figure);
    for (let n = 0; n <= rows; n += 1) figure.querySelector("[aria-label='Step forward']").click();
    await drawn();
    if (!figure.querySelector(".run-detail").textContent.trim()) report("the last step has no description", figure);
    if (!figure.querySelector(".run-live svg .here")) report("no event is highlighted", figure);
  }

  async function slider(figure) {
    const frames = [...figure.children].filter((child) => child.classList.contains("slider-frame"));
    const input = figure.querySelector(".slider-control input");
    if (!input) return report("the slider is not interactive", figure);
    for (const [number, frame] of frames.entries()) {
      await move(input, number);
      if (frames.filter(shown).length !== 1 || !shown(frame)) report(`frame ${number} is not shown`, figure);
      for (const each of frame.querySelectorAll(".run-picture")) await diagram(each);
    }
  }

  async function orders(figure) {
    const points = [...figure.querySelectorAll(".orders-point")], verdict = figure.querySelector(".orders-verdict");
    if (!points.length) return report("the history is not interactive", figure);
    for (const point of points) {
      for (const key of ["End", "Home"]) {
        const before = point.style.left;
        point.dispatchEvent(new KeyboardEvent("keydown", { key, bubbles: true }));
        await drawn();
        if (point.style.left === before && key === "End") report("a point does not move", figure);
        if (!/^(Valid|Invalid)/.test(verdict.textContent)) report("the order got no verdict", figure);
      }
    }
    for (const button of figure.querySelectorAll("button")) if (shown(button)) button.click();
    await drawn();
  }

  async function clocks(figure) {
    const marks = [...figure.querySelectorAll("[data-event]")], last = marks.at(-1);
    if (!figure.hasAttribute("data-live")) return report("the clocks are not interactive", figure);
    last.focus();
    await drawn();
    if (!last.classList.contains("chosen")) report("an event cannot be chosen", figure);
  }

  async function group(figure) {
    for (let n = 0; n < 300 && figure.inert; n += 1) await drawn(); // it decompresses its recording
    if (!figure.querySelector(".group-disc")) return report("the group is not interactive", figure);
    const press = (label) => [...figure.querySelectorAll("button")].find((button) => button.textContent === label).click();
    for (const fault of figure.querySelectorAll(".group-server, .group-partition")) {
      press("Start over");
      fault.click();
      for (let n = 0; n < 30; n += 1) press("Step");
      if (!figure.querySelector(".group-said.answer")) report("the scenario did not finish", figure);
    }
  }

  function puzzle(figure) {
    const press = (label) => [...figure.querySelectorAll("button")].find((button) => button.textContent === label).click();
    if (!figure.hasAttribute("data-live")) return report("the puzzle is not interactive", figure);
    for (const label of ["Drop", "Hint", "Deliver all"]) press(label);
    if (!figure.querySelector(".puzzle-prompt:is(.won, .survived)")) report("the run did not finish", figure);
  }

  const all = (selector) => [...document.querySelectorAll(selector)];
  for (const details of all("article details")) details.open = true;
  await drawn();
  for (const figure of all(".book-slider")) await slider(figure);
  for (const figure of all(".run-picture")) if (!figure.closest(".slider-frame")) await diagram(figure);
  for (const figure of all(".book-orders")) await orders(figure);
  for (const figure of all(".book-clocks")) await clocks(figure);
  for (const figure of all(".book-group")) await group(figure);
  for (const figure of all(".book-puzzle")) puzzle(figure);
  return { problems, played: all(".run-picture, .book-slider, .book-orders, .book-clocks, .book-group").length };
}
