// The debugger for a result that has none, such as a pass. Pages are too large to keep, so Python repeats the run on request.
import { diagramFrame } from "../diagram.js";
import { allFiles } from "../editors.js";
import { callPython, setStatus } from "../python.js";
import { stampChecker } from "../stamps.js";
import { openDialog } from "./dialog.js";
import { lab } from "./lab.js";

/** @param {{ name: string, seed: string, plan?: string, code: unknown }} result */
export async function showDebugger({ name, seed, plan = "", code }) {
  const isCurrent = stampChecker(lab)(code); // a minimized run fits only the code that it was made for
  const request = JSON.stringify({ lab: lab.lab, names: [name], seed, page: true, plan: isCurrent ? plan : "" });
  /** @type {(kind: string, text: string) => void} */
  const onMessage = (kind, text) => {
    if (kind === "text") status = text;
    if (kind !== "page") return;
    const frame = Object.assign(diagramFrame(name, text, { hasEditor: true }), { className: "" });
    openDialog(isCurrent ? "Debugger" : "The same seed with your current code", [frame]).classList.add("debugger");
  };
  let status = "Ready.";
  if (await callPython("run_tests", [request, allFiles()], "Repeating the run to record it…", onMessage)) setStatus(status);
}
