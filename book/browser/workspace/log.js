// The whole log of a run. Logs are too large to keep, so Python repeats the run on request.
import { diagramFrame } from "../diagram.js";
import { allFiles } from "../editors.js";
import { callPython, setStatus } from "../python.js";
import { stampChecker } from "../stamps.js";
import { openDialog } from "./dialog.js";
import { lab } from "./lab.js";

/** @param {{ name: string, seed: string, plan?: string, code: unknown }} result */
export async function showLog({ name, seed, plan = "", code }) {
  const isCurrent = stampChecker(lab)(code); // a minimized run fits only the code that it was made for
  const request = JSON.stringify({ lab: lab.lab, names: [name], seed, log: true, plan: isCurrent ? plan : "" });
  /** @type {(kind: string, text: string) => void} */
  const onMessage = (kind, text) => {
    if (kind === "text") status = text;
    if (kind !== "log") return;
    const frame = Object.assign(diagramFrame(name, text), { title: `Log of ${name}`, className: "" });
    openDialog(isCurrent ? "Log" : "Log of the same seed with your current code", [frame]).classList.add("log");
  };
  let status = "Ready.";
  if (await callPython("run_tests", [request, allFiles()], "Repeating the run for its log…", onMessage)) setStatus(status);
}
