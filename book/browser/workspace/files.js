// The middle pane: a tab and an editor for each file. Every edit is saved at once.
import { button } from "../dom.js";
import { createEditor, revealRange, stubOf, textOf } from "../editors.js";
import { setStatus } from "../python.js";
import { onChange, savedFiles } from "../storage.js";
import { baseName, byId, lab } from "./lab.js";
import { showPane } from "./layout.js";
import { keepBeforeEdit, keepVersion, storeText } from "./versions.js";

const UNFINISHED = /(?<=^ *)raise NotImplementedError\("([\w.]+) is not implemented"\)/gm;
const opened = new Map(); // each file's tab, and its editor once it has been shown
let current, onRun;

export const isProvided = (file) => Object.hasOwn(lab.provided, file);
const isOwn = (file) => textOf(file) !== undefined || (opened.has(file) && !isProvided(file));
const contents = (file) => textOf(file) ?? ""; // a removed module keeps its tab, so that Versions can restore it

// Return the modules that the reader has added to this lab.
export const addedFiles = () => savedFiles().filter((file) => file.startsWith(`${lab.lab}/`) && stubOf(file) === undefined);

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
    editor.view.dispatch({ changes: { from: 0, to: editor.view.state.doc.length, insert: shown } });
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

// Select the file's first unfinished stub or, with `names`, the one that they mention first.
function selectStub(view, names) {
  const stubs = [...view.state.doc.toString().matchAll(UNFINISHED)];
  const named = names?.map((name) => stubs.find(([, stub]) => stub === name || stub.endsWith(`.${name}`)));
  const stub = (named ?? stubs).find(Boolean);
  if (stub) revealRange(view, stub.index, stub.index + stub[0].length);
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
  if (isNew) selectStub(entry.editor.view);
  return entry.editor.view;
}

// A file opens where the reader left it. Pressing its tab again goes to its next unfinished stub.
function pressTab(file) {
  const isAgain = file === current, view = showFile(file);
  if (isAgain) selectStub(view);
  view.focus();
}

export function setUpFiles(run) {
  onRun = run;
  [...lab.files, ...addedFiles(), ...Object.keys(lab.provided)].forEach(tabOf);
  onChange(() => addedFiles().forEach(tabOf));
  // A hidden editor cannot scroll, so on a phone it scrolls to its cursor when it appears.
  addEventListener("panechange", () => {
    const view = opened.get(current)?.editor.view;
    if (view && document.body.dataset.pane === "code") revealRange(view, view.state.selection.main.anchor, view.state.selection.main.head);
  });
}

// Show the files of a step, and open the one to work on. `names` are the code spans of its text.
export function showFilesOf(step, names) {
  const files = step.page_files.length ? step.page_files : lab.files;
  for (const [file, { tab }] of opened) tab.hidden = !files.includes(file) && stubOf(file) !== undefined;
  const named = names.map((name) => files.find((file) => baseName(file) === name)).find(Boolean);
  const view = showFile(step.own_files[0] ?? named ?? (files.includes(current) ? current : files[0]));
  selectStub(view, names);
  return view;
}

// Return the file that a path in a report refers to, or undefined if the workspace cannot show it.
export function resolveFile(path) {
  const file = path.includes("/") ? path.split("/").slice(-2).join("/") : `${lab.lab}/${path}`;
  return isOwn(file) || isProvided(file) ? file : undefined;
}

export function goToLine(file, number) {
  showPane("code");
  const view = showFile(file), { doc } = view.state, line = doc.line(Math.max(1, Math.min(number, doc.lines)));
  revealRange(view, line.from + Math.max(0, line.text.search(/\S/)), line.to);
  view.focus();
}
