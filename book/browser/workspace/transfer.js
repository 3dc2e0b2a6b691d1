// Exports the reader's files of all labs as a zip, and imports a zip or single files.
import { element, note } from "../dom.js";
import { allFiles, stubOf, textOf, zip } from "../editors.js";
import { setStatus } from "../python.js";
import { openDialog, primaryButton } from "./dialog.js";
import { count } from "./lab.js";
import { readUploads } from "./uploads.js";
import { replaceFile } from "./versions.js";

const ARCHIVE = "my-labs.zip";

// The zip has no unchanged stubs, because unpacking them could overwrite work on the reader's computer.
export function exportWork() {
  const changed = Object.entries(allFiles()).filter(([file, text]) => text !== stubOf(file));
  if (!changed.length) return setStatus("There is nothing to export, because you have not changed any file.");
  const archive = zip(Object.fromEntries(changed.map(([file, text]) => [`labs/${file}`, new TextEncoder().encode(text)])));
  const href = URL.createObjectURL(new Blob([archive], { type: "application/zip" }));
  Object.assign(element("a"), { href, download: ARCHIVE }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
  setStatus(`Exported ${count(changed.length, "file")}. Unpack ${ARCHIVE} in your course directory, or import it in another browser.`);
}

function choice(file) {
  const replacesWork = textOf(file) !== stubOf(file);
  const box = Object.assign(element("input"), { type: "checkbox", checked: !replacesWork, value: file });
  return element("label", "choice", box, element("code", "", file), replacesWork ? element("b", "failed", "replaces your version") : note("replaces the stub"));
}

// Show what an import would change. A file that the reader has edited is replaced only if they select it.
export async function importWork(uploads) {
  const { texts, problems } = await readUploads(uploads);
  const changes = [...texts].filter(([file, text]) => text !== textOf(file) && text !== stubOf(file)).map(([file]) => file);
  const same = texts.size - changes.length;
  const content = [
    changes.length ? element("p", "", "Select the files to import. Any text that they replace is kept under Versions.") : element("p", "", "There is nothing new to import."),
    ...changes.map(choice),
    same ? element("p", "", `Skipped as identical to your version or to the stub: ${count(same, "file")}.`) : "",
    ...problems.map((problem) => element("p", "failed", problem)),
  ];
  const confirm = primaryButton("Import selected files", () => {
    const files = [...dialog.querySelectorAll("input:checked")].map((box) => box.value);
    for (const file of files) replaceFile(file, texts.get(file), "before an import");
    setStatus(`Imported ${count(files.length, "file")}.`);
    dialog.close();
  });
  const dialog = openDialog("Import", content, ...(changes.length ? [confirm] : []));
}

export function chooseUploads() {
  const input = Object.assign(element("input"), { type: "file", multiple: true });
  input.addEventListener("change", () => importWork([...input.files]));
  input.click();
}
