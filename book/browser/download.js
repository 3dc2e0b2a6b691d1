// Adds a "Download SVG" button below each figure, including the figures of cells that the reader runs.
import { element } from "./dom.js";
import { toSvg } from "./svg.js";

const FIGURES = ".book-figure, .run-picture";
const outermostFigures = () =>
  [...document.querySelectorAll(`article :is(${FIGURES})`)].filter((each) => !each.parentElement.closest(FIGURES) && !each.matches(".figure-note, details"));

function download(figure) {
  const page = location.pathname.split("/").at(-1).replace(/\.html$/, "") || "figure";
  const href = URL.createObjectURL(new Blob([toSvg(figure)], { type: "image/svg+xml" }));
  Object.assign(element("a"), { href, download: `${page}-${outermostFigures().indexOf(figure) + 1}.svg` }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

function addButtons() {
  for (const figure of outermostFigures()) {
    if (figure.nextElementSibling?.matches(".figure-download")) continue;
    const button = Object.assign(element("button", "figure-download", "Download SVG"), { type: "button" });
    button.addEventListener("click", () => download(figure));
    figure.after(button);
  }
}

export function offerDownloads() {
  addButtons();
  const addsFigure = ({ addedNodes }) => [...addedNodes].some((node) => node.matches?.(FIGURES) || node.querySelector?.(FIGURES));
  new MutationObserver((changes) => changes.some(addsFigure) && addButtons())
    .observe(document.querySelector("article"), { childList: true, subtree: true });
}
