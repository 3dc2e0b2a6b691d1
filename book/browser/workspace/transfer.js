// Exports the reader's files and progress in all labs as a zip, and imports a zip or single files.
import { element, note } from "../dom.js";
import { stubOf, textOf, zip } from "../editors.js";
import { setStatus } from "../python.js";
import { savedFiles } from "../storage.js";
import { markExported } from "./backup.js";
import { openDialog, primaryButton } from "./dialog.js";
import { count } from "./lab.js";
import { formatProgress, hasNewProgress, mergeProgress, PROGRESS_FILE } from "./progress_file.js";
import { labNames, readUploads } from "./uploads.js";
import { replaceFile } from "./versions.js";

const ARCHIVE = "my-labs.zip";

// The zip has no unchanged stubs, because unpacking them could overwrite work on the reader's computer.
export function exportWork() {
  const changed = savedFiles().filter((file) => textOf(file) !== stubOf(file));
  if (!changed.length) return setStatus("There is nothing to export, because you have not changed any file.");
  const members = [...changed.map((file) => [`labs/${file}`, textOf(file)]), [PROGRESS_FILE, formatProgress(labNames())]];
  const archive = zip(Object.fromEntries(members.map(([path, text]) => [path, new TextEncoder().encode(text)])));
  const href = URL.createObjectURL(new Blob([archive], { type: "application/zip" }));
  Object.assign(element("a"), { href, download: ARCHIVE }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  markExported(changed);
  setStatus(`Exported ${count(changed.length, "file")} and your progress. Unpack ${ARCHIVE} in your course directory, or import it in another browser.`);
}

function choice(file) {
  const replacesWork = textOf(file) !== stubOf(file);
  const box = Object.assign(element("input"), { type: "checkbox", checked: !replacesWork, value: file });
  return element("label", "choice", box, element("code", "", file), replacesWork ? element("b", "failed", "replaces your version") : note(stubOf(file) === undefined ? "adds a module" : "replaces the stub"));
}

// Show what an import would change. A file that the reader has edited is replaced only if they select it.
export async function importWork(uploads) {
  const { texts, progress, provided, problems } = await readUploads(uploads);
  const changes = [...texts].filter(([file, text]) => text !== textOf(file) && text !== stubOf(file)).map(([file]) => file);
  const same = texts.size - changes.length, hasProgress = hasNewProgress(progress);
  const content = [
    changes.length ? element("p", "", "Select the files to import. Any text that they replace is kept under Versions.") : element("p", "", hasProgress ? "There are no new files." : "There is nothing new to import."),
    ...changes.map(choice),
    hasProgress ? element("p", "", "Your progress is imported too. A passed test counts only with the code that passed it.") : "",
    provided ? element("p", "", `Skipped because the course provides them: ${count(provided, "file")}.`) : "",
    same ? element("p", "", `Skipped as identical to your version or to the stub: ${count(same, "file")}.`) : "",
    ...problems.map((problem) => element("p", "failed", problem)),
  ];
  const confirm = primaryButton(changes.length ? "Import selected files" : "Import the progress", () => {
    const files = [...dialog.querySelectorAll("input:checked")].map((box) => box.value);
    for (const file of files) replaceFile(file, texts.get(file), "before an import");
    markExported(files);
    const passes = mergeProgress(progress);
    setStatus(`Imported ${count(files.length, "file")}${passes ? ` and ${count(passes, "result")}` : ""}.`);
    dialog.close();
  });
  const dialog = openDialog("Import", content, ...(changes.length || hasProgress ? [confirm] : []));
}

export function chooseUploads() {
  const input = Object.assign(element("input"), { type: "file", multiple: true });
  input.addEventListener("change", () => importWork([...input.files]));
  input.click();
}
