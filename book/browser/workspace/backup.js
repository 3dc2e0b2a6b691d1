// Protects work from a browser that erases its storage: asks it not to, and reminds the reader to export.
import { stubOf } from "../editors.js";
import { loadFile, loadRecord, onChange, RESULTS, savedFiles, saveRecord } from "../storage.js";

const EXPORTED = `${RESULTS}exported/`; // like a result, a copy must not take the room of code or versions
const MANY_LINES = 40; // about one small lab
const PAUSE_MS = 300; // after an edit, until the lines are counted
const box = /** @type {HTMLElement} */ (document.getElementById("backup"));
const reminder = /** @type {HTMLElement} */ (document.getElementById("reminder"));
let hasRequested = false, timer = 0;

const linesOf = (/** @type {unknown} */ text) => String(text ?? "").split("\n").map((line) => line.trim()).filter(Boolean);

/** @param {string} file */
function unexportedLines(file) {
  const safe = new Set(linesOf(loadRecord(EXPORTED + file) ?? stubOf(file)));
  return linesOf(loadFile(file)).filter((line) => !safe.has(line)).length;
}

/**
 * Record that these files have a copy outside the browser.
 * @param {string[]} files
 */
export function markExported(files) {
  for (const file of files) saveRecord(EXPORTED + file, loadFile(file));
}

function update() {
  const files = savedFiles(), lines = files.reduce((sum, file) => sum + unexportedLines(file), 0);
  box.classList.toggle("warning", lines >= MANY_LINES);
  reminder.textContent = lines >= MANY_LINES ? `${lines} new lines are not exported.` : "";
  if (hasRequested || !files.length) return; // Firefox asks the reader, so wait until there is work
  hasRequested = true;
  // The warning stays whatever the answer, because Safari does not promise to spare persistent storage.
  navigator.storage?.persist?.().catch(() => false);
}

export function setUpBackup() {
  update();
  onChange(() => {
    clearTimeout(timer);
    timer = window.setTimeout(update, PAUSE_MS);
  });
}
