// The dialog of a game's button "Save as a test", and the download of a game's file.
/** @import { GameFile } from "../../../autograder/report/viewer/scripts/types.js" */
import { button, element } from "../dom.js";
import { openDialog, primaryButton } from "./dialog.js";
import { lab } from "./lab.js";

/** @type {(file: GameFile, type: string) => void} */
export function download({ name, text }, type) {
  const href = URL.createObjectURL(new Blob([text], { type }));
  Object.assign(element("a"), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60_000);
}

/** @param {GameFile} file */
export function showTest(file) {
  const source = file.text, path = `labs/${lab.lab}/${file.name}`, code = Object.assign(element("pre", "", source), { tabIndex: 0 });
  const copy = button("Copy", async () => {
    try {
      await navigator.clipboard.writeText(source);
      copy.textContent = "Copied";
    } catch {
      getSelection()?.selectAllChildren(code); // a site without HTTPS has no clipboard
      copy.textContent = "Press Ctrl+C";
    }
  });
  const save = primaryButton("Download", () => download(file, "text/x-python"));
  const where = element("p", "", "On your computer, save this as ", element("code", "", path), " in the course directory, beside your exported code. Then run ", element("code", "", `pytest ${path}`), ".");
  openDialog("Save as a test", [where, code]).lastChild.append(copy, save);
}
