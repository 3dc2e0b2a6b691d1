// A step's demo cells, which call the reader's code and print its results. They never count as tests.
import { button, element } from "../dom.js";
import { allFiles, createEditor } from "../editors.js";
import { callPython, exclusively, runButton, setStatus } from "../python.js";

/** @type {Map<string, Element>} */
const demos = new Map(); // by original source, so that edits and output survive a visit to another step

/**
 * @param {string} source
 * @param {HTMLElement} output
 */
async function runDemo(source, output) {
  let hasFailed = false;
  output.replaceChildren();
  /** @type {(kind: string, text: string) => void} */
  const onMessage = (kind, text) => {
    hasFailed ||= kind === "error";
    output.append(element("span", kind === "error" ? "failed" : "", kind === "html" ? "Figures appear only on the book's pages." : text));
  };
  const ok = await callPython("run_cell", [source, allFiles()], "Running your code…", onMessage);
  if (ok || hasFailed) setStatus(ok ? "Done." : "The cell failed.");
  output.hidden = !output.textContent;
  output.scrollIntoView({ block: "nearest" });
}

/** @param {Element} demo */
export function setUpDemo(demo) {
  let source = (demo.textContent ?? "").trim();
  const known = demos.get(source);
  if (known) return demo.replaceWith(known);
  demos.set(source, demo);
  const output = Object.assign(element("pre", "demo-output"), { hidden: true }), run = () => runDemo(source, output);
  const edit = button("Edit", () => {
    const onEdit = (/** @type {string} */ text) => (source = text);
    const { box, view } = createEditor({ text: source, label: "This cell", onEdit, onRun: () => exclusively(run) });
    demo.querySelector(".highlight")?.replaceWith(box);
    edit.remove();
    view.focus();
  });
  demo.prepend(element("div", "live-bar", runButton("Run on my code", run), edit));
  demo.append(output);
}
