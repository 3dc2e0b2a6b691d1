// Earlier versions of the reader's files, and the dialog that restores them.
import { element, note, select } from "../dom.js";
import { stubOf, textOf } from "../editors.js";
import { setStatus } from "../python.js";
import { loadRecord, recordNames, saveFile, saveRecord, VERSIONS } from "../storage.js";
import { openDialog, primaryButton } from "./dialog.js";
import { baseName, count, lab } from "./lab.js";

const MOST = 30, RECENT = 10; // versions per file, and how many of the latest are never thinned out
const INTERVAL_MS = 5 * 60_000; // between versions while the reader types
const LARGE_DELETION = 200; // characters

// A version's name starts with its time, so that sorting the names puts the oldest first.
const namesOf = (file) => recordNames(VERSIONS).filter((name) => name.endsWith(` ${file}`));
const fileOf = (name) => name.slice(name.indexOf(" ") + 1);
const timeOf = (name) => Number.parseInt(name.slice(VERSIONS.length));

// Remove the version that is closest in time to its neighbors, so that the rest still span the whole work.
function thinOut(names) {
  const gap = (index) => timeOf(names[index + 1]) - timeOf(names[index - 1]);
  let closest = 1;
  for (let index = 2; index < names.length - RECENT; index += 1) if (gap(index) < gap(closest)) closest = index;
  saveRecord(names[closest], undefined);
}

export function keepVersion(file, text, reason) {
  const names = namesOf(file), latest = names.at(-1);
  if (text === stubOf(file) || (latest && text === loadRecord(latest)?.text)) return;
  if (names.length >= MOST) thinOut(names);
  saveRecord(`${VERSIONS}${Math.max(Date.now(), latest ? timeOf(latest) + 1 : 0)} ${file}`, { text, reason });
}

// Keep the text before an edit if the edit deletes a lot, or if the last version is old.
export function keepBeforeEdit(file, before, deleted) {
  const latest = namesOf(file).at(-1);
  if (deleted >= LARGE_DELETION) keepVersion(file, before, "before a large deletion");
  else if (!latest || Date.now() - timeOf(latest) > INTERVAL_MS) keepVersion(file, before, "while you typed");
}

export const storeText = (file, text) => saveFile(file, text === stubOf(file) ? undefined : text);

// Replace a file, and keep its current text as a version.
export function replaceFile(file, text, reason) {
  keepVersion(file, textOf(file), reason);
  storeText(file, text);
}

// Return the last version of each module that the reader has removed from this lab, because it may have no tab.
function removedModules() {
  const files = [...new Set(recordNames(VERSIONS).map(fileOf))];
  return files.filter((file) => file.startsWith(`${lab.lab}/`) && textOf(file) === undefined).map((file) => namesOf(file).at(-1));
}

export function showVersions(file) {
  const format = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "medium" });
  const load = (names, describe) => names.map((name) => [name, loadRecord(name)]).filter(([, record]) => typeof record?.text === "string")
    .map(([name, { text, reason }]) => ({ target: fileOf(name), text, label: `${describe(name, reason)} (${count(text.trimEnd().split("\n").length, "line")})` }));
  const versions = [
    ...load(namesOf(file).reverse(), (name, reason) => `${format.format(timeOf(name))}, ${reason}`),
    { target: file, text: stubOf(file), label: stubOf(file) === undefined ? "No file" : "The original stub" },
    ...load(removedModules().filter((name) => fileOf(name) !== file), (name) => `The removed module ${baseName(fileOf(name))}`),
  ];
  const choice = select("Version", versions.map(({ label }) => label)), preview = Object.assign(element("pre", "preview"), { tabIndex: 0 });
  choice.size = Math.min(6, Math.max(2, versions.length));
  choice.selectedIndex = 0;
  const showPreview = () => {
    const { target, text } = versions[choice.selectedIndex];
    preview.textContent = text ?? "The Versions of any file in this lab can bring the module back.";
    restore.textContent = text === undefined ? "Remove this module" : `Restore this ${target === file ? "version" : "module"}`;
  };
  choice.addEventListener("change", showPreview);
  const restore = primaryButton("Restore this version", () => {
    const { target, text } = versions[choice.selectedIndex], kept = textOf(target) === undefined ? "" : " The text that it replaced is under Versions.";
    replaceFile(target, text, "before a restore");
    setStatus(text === undefined ? `Removed ${baseName(target)}.` : `Restored ${baseName(target)}.${kept}`);
    dialog.close();
  });
  showPreview();
  const explanation = note("A version is kept at each test run, every five minutes, and before a file is replaced, so you can undo a restore.");
  const dialog = openDialog(`Versions of ${baseName(file)}`, [choice, preview, explanation], restore);
  choice.focus();
}
