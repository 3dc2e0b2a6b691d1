// Entry point: adds the buttons to a page. The editor and Python are downloaded only when they are needed.
import { editCell, editCopy, showVariant } from "./cells.js";
import { element, link, note } from "./dom.js";
import { offerDownloads } from "./download.js";
import { setUpExplorations } from "./explore.js";
import { openLinkedFolds } from "./folds.js";
import { setUpLabs } from "./labs.js";
import { offerToContinue, showCourseProgress } from "./progress.js";
import { runButton } from "./python.js";
import { codeOf, editors, executed, labFiles, labOf, recordOf, workspaces } from "./records.js";
import { setUpSidebar } from "./sidebar.js";
import { loadFile, onChange } from "./storage.js";

const NEEDS_NOTEBOOK = "This code cannot run in a browser. To run it, install the course and open this chapter in JupyterLab.";
const NEEDS_REFERENCE = "This figure depends on internals of the reference solution, so it cannot run with yours. To change it, open this chapter in JupyterLab, in a clone of the repository.";
const NEEDS_OMITTED_LAB = "This code runs the solution to a lab that is not part of this edition.";
const NEEDS_FILE = "To try this, install the course, edit the file, and open this chapter in JupyterLab.";
const PROGRAM_FILE = /\bprograms\/[\w/]+\.py/;

const visibleCells = executed.filter((cell) => codeOf(cell) && !cell.matches(".tag_play"));

// Return the nodes of a phrase such as "the raft lab and the shards lab", with links to the editors.
function labLinks(labs, files) {
  return new Intl.ListFormat("en").formatToParts(labs).flatMap(({ type, value }) =>
    type === "literal" ? value : ["the ", link(`${value} lab`, editors[files.find((file) => labOf(file) === value)])]);
}

// Offer a button that runs `cell`, or explain what the cell needs first.
function offer(label, cell, bar, action) {
  const { needs } = recordOf(cell);
  if (needs.includes("reference")) return bar.append(note(NEEDS_REFERENCE));
  if (needs.includes("notebook")) return bar.append(note(NEEDS_NOTEBOOK));
  const files = labFiles(cell), labs = [...new Set(files.map(labOf))];
  if (files.some((file) => !editors[file])) return bar.append(note(NEEDS_OMITTED_LAB));
  const run = bar.appendChild(runButton(label, action));
  if (!labs.length) return;
  const hint = bar.appendChild(note());
  const original = needs.includes("mutant")
    ? "a deliberately faulty one. To get the same result, give yours the same bug"
    : "the reference solution";
  let shown;
  const update = () => {
    const missing = labs.filter((lab) => !files.some((file) => labOf(file) === lab && loadFile(file)));
    if (shown === missing.join()) return;
    shown = missing.join();
    run.hidden = missing.length > 0;
    const parts = run.hidden
      ? ["To run this here, first write or paste your solution to ", ...labLinks(missing, files), "."]
      : ["This runs your solution to ", ...labLinks(labs, files), `. The book used ${original}.`];
    hint.replaceChildren(...parts);
  };
  update();
  onChange(update);
}

function setUpCell(cell) {
  const bar = element("div", "live-bar"), folded = cell.querySelector(".cell-source");
  if (folded) folded.append(bar);
  else cell.after(bar);
  offer("Change and run", cell, bar, () => editCell(cell, bar));
  if (cell.querySelector("[data-problem]")) folded.before(element("div", "live-bar", runButton("New variant", () => showVariant(cell))));
}

// A question that begins with `{.try-NAME}` refers to the cell with the tag `try-NAME`. It may name several cells.
function setUpQuestion(question) {
  const textOf = (parent) => [...parent.querySelectorAll(":scope > p")].map((each) => each.textContent).join();
  const names = [...(question.querySelector(":scope > p")?.classList ?? [])];
  const cells = visibleCells.filter((cell) => names.some((name) => cell.classList.contains(`tag_${name}`)));
  const needsFile = PROGRAM_FILE.test(textOf(question.closest("#questions")) + textOf(question));
  if (!cells.length && !needsFile) return;
  const bar = element("div", "live-bar");
  (question.querySelector(":scope > details") ?? question.lastChild).before(bar);
  if (cells.length) offer("Try it here", cells.at(-1), bar, () => editCopy(cells, bar));
  else bar.append(note(NEEDS_FILE));
}

setUpSidebar();
setUpLabs();
openLinkedFolds();
setUpExplorations();
if (document.querySelector("article")) offerDownloads(); // the search page has none
visibleCells.forEach(setUpCell);
document.querySelectorAll("#questions > ol > li").forEach(setUpQuestion);
document.querySelectorAll("#lab-progress").forEach((container) => showCourseProgress(container, workspaces));
document.querySelectorAll(".main-action").forEach((container) => offerToContinue(container, workspaces));
