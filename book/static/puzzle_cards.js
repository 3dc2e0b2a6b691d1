// Marks the solved puzzles on the page of puzzles, and offers the first unsolved one. puzzle.js saves the scores.
(() => {
  "use strict";

  const SCORES = "course-records/puzzles/";
  const list = document.querySelector(".puzzle-cards"), cards = [...list.children];
  const make = (name, className) => Object.assign(document.createElement(name), { className });
  const bar = make("div", "puzzle-progress"), play = make("a", "puzzle-play"), count = make("span", "puzzle-count");
  const marks = cards.map((card) => card.appendChild(make("span", "puzzle-solved")));

  function savedScore(card) {
    try {
      return Number(localStorage.getItem(SCORES + card.dataset.puzzle)?.match(/^\d+$/) ?? 0);
    } catch {
      return 0;
    }
  }

  function update() {
    const scores = cards.map(savedScore), solved = scores.filter(Boolean).length;
    scores.forEach((score, n) => {
      cards[n].classList.toggle("solved", score > 0);
      marks[n].textContent = score ? `✓ Solved with ${score} fault${score === 1 ? "" : "s"}` : "";
    });
    const next = cards[scores.indexOf(0)]?.querySelector("a");
    count.textContent = next ? `${solved} of ${cards.length} solved` : `You have solved all ${cards.length} puzzles.`;
    if (next) Object.assign(play, { href: next.href, textContent: solved ? "Next puzzle" : "Play the first puzzle" });
    bar.replaceChildren(...(next ? [play] : []), count);
  }

  list.before(bar);
  update();
  for (const event of ["storage", "pageshow"]) addEventListener(event, update); // another tab, and the Back button
})();
