// The right column: a tab and an editor for each file. Every edit is saved at once, so an editor gets the focus only when
// the reader asks for code: with a file's tab, or a link to a line.
import { button, element } from "../dom.js";
import { createEditor, linesInView, moveCursor, replaceText, revealLines, revealPosition, stubOf, textOf } from "../editors.js";
import { setStatus } from "../python.js";
import { loadRecord, onChange, RESULTS, savedFiles, saveRecord } from "../storage.js";
import { baseName, byId, lab } from "./lab.js";
import { showPane } from "./layout.js";
import { keepBeforeEdit, keepVersion, storeText } from "./versions.js";

const UNFINISHED = /(?<=^ *)raise NotImplementedError\("([\w.]+) is not implemented"\)/gm;
const opened = new Map(); // each file's tab, and its editor once it has been shown
const CURSOR = `${RESULTS}cursor/${lab.name}`; // like a result, it must not take the room of code or versions
let current, onRun;
let marked = []; // the functions that ran before the selected failure
let unrevealed; // the one to scroll to when a phone shows the editor

export const isProvided = (file) => Object.hasOwn(lab.provided, file);
const isOwn = (file) => textOf(file) !== undefined || (opened.has(file) && !isProvided(file));
const contents = (file) => textOf(file) ?? ""; // a removed module keeps its tab, so that Versions can restore it

// Return the modules that the reader has added to this lab.
export const addedFiles = () => savedFiles().filter((file) => file.startsWith(`${lab.lab}/`) && stubOf(file) === undefined);

// Return the stubs that the reader has not filled in, with the names that a step's `stubs` has.
export const remainingStubs = () => lab.files.flatMap((file) => [...contents(file).matchAll(UNFINISHED)].map(([, name]) => `${file}:${name}`));

// Return the file in view, or the first of the reader's if that one is provided.
export const currentOwnFile = () => (isOwn(current) ? current : [...opened].find(([file, { tab }]) => !tab.hidden && isOwn(file))[0]);

// Create an editor that saves its file, and follows changes from an import, a restore or another tab.
function createFileEditor(file) {
  let shown = contents(file), isFollowing = false, hasTyped = false;
  const onEdit = (text, deleted) => {
    if (isFollowing) return;
    const before = shown;
    // Saving notifies the listener below, which must not undo this edit.
    isFollowing = true;
    if (contents(file) !== before) keepVersion(file, textOf(file), "from another tab");
    keepBeforeEdit(file, before, deleted);
    storeText(file, (shown = text));
    isFollowing = false;
    hasTyped = true;
  };
  const editor = createEditor({ text: shown, label: file, onEdit, onRun });
  onChange((event) => {
    if (isFollowing || shown === contents(file)) return;
    isFollowing = true;
    if (event && hasTyped) keepVersion(file, shown, "before another tab changed it");
    if (event) setStatus(`${baseName(file)} was changed in another tab. This tab shows the same text now.`);
    shown = contents(file);
    replaceText(editor.view, shown);
    isFollowing = hasTyped = false;
  });
  return editor;
}

function tabOf(file) {
  if (!opened.has(file)) {
    const tab = button(file.startsWith(`${lab.lab}/`) ? baseName(file) : file, () => pressTab(file));
    tab.className = isProvided(file) ? "provided" : "";
    if (isProvided(file)) tab.title = "Provided, and read-only";
    opened.set(file, { tab: byId("file-tabs").appendChild(tab) });
  }
  return opened.get(file);
}

// Go to the file's first unfinished stub or, with `names`, to the first of those.
function goToStub(view, names) {
  const stub = [...view.state.doc.toString().matchAll(UNFINISHED)].find(([, name]) => names?.includes(name) ?? true);
  if (stub) moveCursor(view, stub.index);
}

// Show a file and return its view.
function showFile(file) {
  const entry = tabOf(file), isNew = !entry.editor;
  entry.editor ??= isProvided(file) ? createEditor({ text: lab.provided[file], label: `${file}, read-only`, onRun }) : createFileEditor(file);
  if (isNew) byId("editors").append(entry.editor.box);
  current = file;
  entry.tab.hidden = false;
  for (const [name, { tab, editor }] of opened) {
    tab.setAttribute("aria-current", name === file);
    if (editor) editor.box.hidden = name !== file;
  }
  entry.tab.scrollIntoView({ block: "nearest", inline: "nearest" });
  if (isNew) goToStub(entry.editor.view);
  if (isNew) markFile(file);
  return entry.editor.view;
}

// A file opens where the reader left it. Pressing its tab again goes to its next unfinished stub.
function pressTab(file) {
  const isAgain = file === current, view = showFile(file);
  if (isAgain) goToStub(view);
  view.focus();
}

export function setUpFiles(run) {
  onRun = run;
  [...lab.files, ...addedFiles(), ...Object.keys(lab.provided)].forEach(tabOf);
  onChange(() => addedFiles().forEach(tabOf));
  // A hidden editor cannot scroll, so on a phone it scrolls to its cursor when it appears.
  addEventListener("panechange", () => {
    const view = opened.get(current)?.editor.view;
    if (!view || document.body.dataset.pane !== "code") return;
    if (marked.includes(unrevealed)) revealFunction(unrevealed);
    else revealPosition(view, view.state.selection.main.head);
  });
}

// Show the files of a step, and open the one to work on at the step's first unfinished stub.
export function showFilesOf(step) {
  const files = step.page_files.length ? step.page_files : lab.files;
  for (const [file, { tab }] of opened) tab.hidden = !files.includes(file) && stubOf(file) !== undefined;
  const view = showFile(step.files[0] ?? (files.includes(current) ? current : files[0]));
  goToStub(view, step.stubs.filter((stub) => stub.startsWith(`${current}:`)).map((stub) => stub.split(":")[1]));
}

export function saveCursor(step) {
  const { doc, selection: { main: { head } } } = opened.get(current).editor.view.state;
  saveRecord(CURSOR, { step: step.id, file: current, length: doc.length, head });
}

// Return to the place where the reader left this step, unless the file has changed since.
export function restoreCursor({ id, aliases }) {
  const { step, file, length, head } = loadRecord(CURSOR) ?? {};
  const isInside = Number.isInteger(head) && head >= 0 && head <= length;
  if (![id, ...aliases].includes(step) || !opened.has(file) || length !== contents(file).length || !isInside) return;
  moveCursor(showFile(file), head);
}

const markedIn = (file) => marked.filter((each) => each.file === file);

function markFile(file) {
  const { tab, editor } = opened.get(file), lines = markedIn(file).flatMap((each) => each.lines);
  tab.classList.toggle("has-marks", lines.length > 0);
  editor?.markLines(lines);
}

// Mark the lines of these functions that ran, in place of any earlier marks.
export function markFunctions(functions = []) {
  if (functions[0] === marked[0]) return;
  marked = functions;
  for (const file of opened.keys()) markFile(file);
  const links = marked.map((each) => Object.assign(button(each.heading, () => revealFunction(each)), { className: "" }));
  byId("marks").replaceChildren(element("b", "", "Marked lines"), ...links);
  byId("marks").hidden = !links.length;
}

// Scroll to all marked functions of a file, if they fit, or else to the given one, or to its marked lines.
export function revealFunction(wanted = marked[0]) {
  if (!wanted || !resolveFile(wanted.file)) return;
  const hadFocus = byId("editors").contains(document.activeElement), view = showFile(wanted.file);
  const whole = ({ first, last }) => [first, last], ran = ({ lines }) => lines.map(({ number }) => number), all = markedIn(wanted.file);
  const ranges = [all.flatMap(whole), all.flatMap(ran), whole(wanted), ran(wanted)].map((numbers) => [Math.min(...numbers), Math.max(...numbers)]);
  if (hadFocus) view.focus();
  unrevealed = view.dom.offsetHeight ? undefined : wanted;
  revealLines(view, ranges.find(([first, last]) => last - first <= linesInView(view)) ?? ranges.at(-1), wanted.focus);
}

// Return the file that a path in a report refers to, or undefined if the workspace cannot show it.
export function resolveFile(path) {
  const file = path.includes("/") ? path.split("/").slice(-2).join("/") : `${lab.lab}/${path}`;
  return isOwn(file) || isProvided(file) ? file : undefined;
}

export function goToLine(file, number) {
  unrevealed = undefined;
  document.querySelector('#play-pane .play-views > [aria-expanded="true"]')?.click(); // a game's code is in the editor's place
  showPane("code");
  const view = showFile(file), { doc } = view.state, line = doc.line(Math.max(1, Math.min(number, doc.lines)));
  moveCursor(view, line.from + Math.max(0, line.text.search(/\S/)));
  view.focus();
}
