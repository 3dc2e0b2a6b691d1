// The entry point for a page with test runs. It replaces each static SVG by the viewer; see pages.py.
/** @import { Recording } from "./types.js" */
import { Debugger } from "./debugger/debugger.js";
import { connectFrame, findEditor } from "./frame.js";
import { make, makeButton, setAttributes } from "./html.js";
import { Screen } from "./screen.js";
import { Sequence } from "./sequence/sequence.js";

const RECEIPT_MS = 2_000;

/** @type {(figure: Element, selector: string) => HTMLElement} */
const partOf = (figure, selector) => /** @type {HTMLElement} */ (figure.querySelector(selector));

/** @type {(base64: string) => Promise<Recording>} */
function unpack(base64) {
  const text = atob(base64), bytes = new Uint8Array(text.length);
  for (let n = 0; n < text.length; n++) bytes[n] = text.charCodeAt(n);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip"))).json();
}

/**
 * Copy a command. A sandboxed frame may not use the clipboard's API, so the command is selected and copied.
 * @type {(command: string, button: HTMLElement) => void}
 */
function copy(command, button) {
  const code = make("code", "", command);
  button.parentElement?.querySelector(":scope > code")?.remove();
  button.after(code);
  getSelection()?.selectAllChildren(code);
  if (!document.execCommand("copy")) return; // the reader can copy the selection
  code.remove();
  button.textContent = "Copied";
  setTimeout(() => (button.textContent = "Copy the command"), RECEIPT_MS);
}

/** @param {HTMLElement} header */
function addButtons(header) {
  const { command } = header.dataset, rest = setAttributes(partOf(header, ".run-rest"), { tabindex: 0 });
  const more = makeButton("More", () => setAttributes(more, { "aria-expanded": rest.classList.toggle("is-open") }), "");
  const copier = makeButton("Copy the command", () => copy(command ?? "", copier), "");
  partOf(header, ".run-expected").append(setAttributes(more, { "aria-expanded": false }), ...(command ? [copier] : []));
}

/** @param {HTMLElement} figure */
async function start(figure) {
  const recording = await unpack(partOf(figure, ".run-recording").textContent ?? "");
  const screen = new Screen({ Debugger, Sequence, openLine: findEditor() });
  partOf(figure, ".run-panes").replaceChildren(screen.element);
  figure.dataset.live = "";
  addButtons(partOf(figure, ".run-header"));
  screen.tabs.chosen = document.body.dataset.view ?? screen.tabs.chosen; // a small frame asks for the Sequence
  screen.showRun(recording);
  if (!figure.matches(".run-main > :only-child")) return;
  // The keys work before anything has the focus.
  document.addEventListener("keydown", (event) => /** @type {Element} */ (event.target).closest(".play, .run-rest") || screen.onKey(event));
}

// A folded figure starts when it is opened, because the views need their sizes. If that fails, its static SVG remains.
for (const figure of /** @type {NodeListOf<HTMLElement>} */ (document.querySelectorAll(".run-viewer:not([data-seen])"))) {
  figure.dataset.seen = "";
  const observer = new ResizeObserver(() => {
    if (!figure.clientWidth) return;
    observer.disconnect();
    start(figure).catch((error) => {
      delete figure.dataset.live;
      console.error(error);
    });
  });
  observer.observe(figure);
}
connectFrame();
