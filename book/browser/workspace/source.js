// The source of a test, in its whole module, which also has its helpers.
import { allFiles, createEditor, moveCursor } from "../editors.js";
import { callPython, setStatus } from "../python.js";
import { openDialog } from "./dialog.js";
import { lab } from "./lab.js";

/** @param {string} name */
export async function showSource(name) {
  /** @type {(kind: string, message: string) => void} */
  const onMessage = (kind, message) => {
    if (kind !== "source") return;
    const [file, text, line] = JSON.parse(message);
    const { box, view } = createEditor({ text, label: `${file}, read-only`, onEdit: undefined, onRun: () => {} });
    openDialog(`${file}:${line}`, [box]).classList.add("source");
    moveCursor(view, view.state.doc.line(line).from, "start");
    view.focus();
  };
  const request = JSON.stringify({ lab: lab.lab, names: [name], source: true });
  if (await callPython("run_tests", [request, allFiles()], "Opening the test…", onMessage)) setStatus("Ready.");
}
