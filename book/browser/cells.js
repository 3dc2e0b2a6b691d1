// Turns a chapter's cells into editors and runs them.
import { element } from "./dom.js";
import { allFiles, createEditor, loadEditor } from "./editors.js";
import { callPython, exclusively, onRestart, runButton, setStatus } from "./python.js";
import { codeOf, executed, labFiles, recordOf } from "./records.js";
import { onChange } from "./storage.js";

// For each cell: its current source, and how much of it has run in this Python ("setup" or "all").
const states = new Map(executed.map((cell) => [cell, { source: codeOf(cell), ran: undefined }]));

const CAPTIONS = "figcaption.figure-note, .diagram-caption";
const bookCaptions = new Set([...document.querySelectorAll(CAPTIONS)].map((caption) => caption.textContent));

onRestart(() => {
  for (const state of states.values()) state.ran = undefined;
});

// Results that came from the reader's solution are out of date once it changes.
onChange(() => {
  for (const [cell, state] of states) if (state.ran && labFiles(cell).length) state.ran = "setup";
});

// Replace a cell's code with an editor, and run it.
export async function editCell(cell, bar) {
  if (!(await loadEditor(() => exclusively(() => editCell(cell, bar))))) return;
  const output = cell.querySelector(".cell_output") ?? cell.appendChild(element("div", "cell_output"));
  const { box, run } = makeRunnable(cell, states.get(cell), output, bar);
  cell.querySelector(".cell_input").replaceChildren(box);
  await run();
}

// Put an editable copy of some consecutive cells below a question about them, and run it.
export async function editCopy(cells, bar) {
  if (!(await loadEditor(() => exclusively(() => editCopy(cells, bar))))) return;
  const output = element("div", "cell_output"), originals = cells.map((cell) => states.get(cell));
  const source = originals.map((state) => state.source).join("\n\n");
  bar.after(output);
  const { box, run } = makeRunnable(cells.at(-1), { source, originals }, output, bar);
  bar.before(box);
  await run();
}

// Replace the generated problem in `cell` with a random variant.
export async function showVariant(cell) {
  if (!(await loadEditor(() => exclusively(() => showVariant(cell))))) return; // which also loads the files that `execute` sends
  const { problem } = cell.querySelector("[data-problem]").dataset, seed = Math.floor(Math.random() * 1e6);
  const source = `from book.figures.problems import variant\nvariant("${problem}", seed=${seed})`;
  const result = await execute(source, "Generating a variant…");
  if (result.ok) cell.querySelector(".cell_output").replaceChildren(...result.output);
  if (result.ok || result.error) setStatus(result.ok ? "Done." : result.error.split("\n").at(-1));
}

// Create the editor and the Run button for `state`. Only a successful run replaces `output`.
function makeRunnable(cell, state, output, bar) {
  const errors = element("div", "live-problem");
  if (bar.closest(".cell-source")) bar.after(errors);
  else output.before(errors);
  output.classList.add("live-output");
  const run = async () => {
    errors.replaceChildren();
    const { error: earlierError, stopped } = await runEarlierCells(cell);
    if (earlierError) errors.append(errorBox("An earlier cell failed.", earlierError));
    if (stopped) return; // the status bar has the reason
    const result = await execute(state.source, "Running the cell…");
    for (const original of state.originals ?? []) original.ran = undefined; // the copy overwrote its variables
    if (result.ok) {
      state.ran = "all";
      output.replaceChildren(...result.output);
      if (state.edited || [...states.values()].some((each) => each.edited)) markOldCaptions(output);
      setStatus(earlierError ? "Done, but an earlier cell failed." : "Done.");
    } else if (result.error) {
      errors.append(errorBox(explainFailure(cell, output), result.error, result.output));
      setStatus("The cell failed.");
    }
  };
  const onEdit = (source) => Object.assign(state, { source, edited: true, ran: undefined });
  const { box } = createEditor({ text: state.source, label: "This cell", onEdit, onRun: () => exclusively(run) });
  const runAgain = runButton("Run", run);
  bar.querySelector(".live-button").replaceWith(runAgain);
  runAgain.focus({ preventScroll: true });
  return { box, run };
}

// A caption that an edit has left unchanged describes the book's run, and may be false of the reader's.
function markOldCaptions(output) {
  for (const caption of output.querySelectorAll(CAPTIONS)) {
    if (bookCaptions.has(caption.textContent)) caption.prepend(element("strong", "", "Before your edit: "));
  }
}

// Run Python source. The result has the output as elements, and the traceback if there was an error.
async function execute(source, status) {
  const result = { output: [], error: undefined };
  result.ok = await callPython("run_cell", [source, allFiles()], status, (kind, text) => {
    if (kind === "error") result.error = text;
    else if (kind === "html") result.output.push(parseFigure(text));
    else if (text.trim()) result.output.push(element("pre", "", text));
  });
  return result;
}

// Run the cells above `cell`, without the statements that need a solution or a notebook, unless `cell` uses
// their results. Return the first traceback, and whether Python was stopped.
async function runEarlierCells(cell) {
  let error;
  for (const earlier of executed.slice(0, executed.indexOf(cell))) {
    const state = states.get(earlier), { needs, number, setup } = recordOf(earlier);
    const whole = state.edited || recordOf(cell).after.includes(number);
    if (state.ran === "all" || (state.ran && !whole)) continue;
    const result = await execute(whole ? state.source : setup, "Running the earlier cells…");
    if (result.ok) state.ran = whole || !needs.length ? "all" : "setup";
    error ??= result.error;
    if (!result.ok && !result.error) return { error, stopped: true };
  }
  return { error, stopped: false };
}

function explainFailure(cell, output) {
  const sentences = ["The cell failed."], files = labFiles(cell);
  if (files.length) sentences.push(`It runs your ${new Intl.ListFormat("en").format(files)}. Do the lab's tests pass?`);
  if (output.childElementCount) sentences.push("The cell still shows its previous output.");
  return sentences.join(" ");
}

// Build the message for a failed run: a summary, the exception, and the folded traceback.
function errorBox(summary, traceback, printed = []) {
  const exception = traceback.match(/^(?!Traceback )\S.*/m)?.[0] ?? "";
  const details = element("details", "", element("summary", "", "Traceback"), element("pre", "", traceback));
  return element("div", "live-error", element("p", "", summary), ...printed, element("p", "live-exception", exception), details);
}

// Unlike innerHTML, a contextual fragment runs the figure's scripts when it is added to the page.
const parseFigure = (html) => document.createRange().createContextualFragment(html);
