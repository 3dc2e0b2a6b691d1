// The dialog of a game's button "Save as a test".
import { button, element } from "../dom.js";
import { openDialog, primaryButton } from "./dialog.js";
import { lab } from "./lab.js";

const FILE = "test_my_game.py";

/** @param {string} source */
export function showTest(source) {
  const path = `labs/${lab.lab}/${FILE}`, code = Object.assign(element("pre", "", source), { tabIndex: 0 });
  const copy = button("Copy", async () => {
    try {
      await navigator.clipboard.writeText(source);
      copy.textContent = "Copied";
    } catch {
      getSelection()?.selectAllChildren(code); // a site without HTTPS has no clipboard
      copy.textContent = "Press Ctrl+C";
    }
  });
  const href = `data:text/x-python;charset=utf-8,${encodeURIComponent(source)}`;
  const download = primaryButton("Download", () => Object.assign(element("a"), { href, download: FILE }).click());
  const where = element("p", "", "On your computer, save this as ", element("code", "", path), " in the course directory, beside your exported code. Then run ", element("code", "", `pytest ${path}`), ".");
  openDialog("Save as a test", [where, code]).lastChild.append(copy, download);
}
