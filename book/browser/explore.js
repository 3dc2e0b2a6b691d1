// The controls of an `explore` cell, which searches the reader's code for a failing schedule.
import { diagramFrame } from "./diagram.js";
import { element, select } from "./dom.js";
import { allFiles, loadEditor } from "./editors.js";
import { callPython, exclusively, runButton, setStatus } from "./python.js";
import { explorations } from "./records.js";

const FAULTS = [1, 2, 3], SECONDS = [10, 30, 120];

export function setUpExplorations() {
  for (const [cell, record] of explorations) setUpExploration(cell, record);
}

// `scenarios` has the default number of faults of each of the lab's scenarios.
function setUpExploration(cell, { lab, scenarios }) {
  const names = Object.keys(scenarios);
  const scenario = select("Scenario", names.map((name) => `Scenario: ${name}`));
  const faults = select("Number of faults", FAULTS.map((number) => `Up to ${number} fault${number > 1 ? "s" : ""}`));
  const seconds = select("Time budget", SECONDS.map((number) => `${number} seconds`));
  const resetFaults = () => (faults.selectedIndex = FAULTS.indexOf(scenarios[names[scenario.selectedIndex]]));
  scenario.addEventListener("change", resetFaults);
  resetFaults();

  const output = element("div", "live-results live-exploration");
  output.hidden = true;
  const showLine = (text) => output.replaceChildren(element("p", "live-summary", text));
  const run = async () => {
    if (!(await loadEditor(() => exclusively(run)))) return;
    output.hidden = false;
    showLine("Starting…");
    const request = [lab, names[scenario.selectedIndex], FAULTS[faults.selectedIndex], SECONDS[seconds.selectedIndex]];
    let progress = "";
    const ok = await callPython("run_exploration", [...request, allFiles()], "Exploring…", (kind, text) => {
      if (kind === "progress") showLine((progress = text));
      else if (kind === "html") output.innerHTML = text; // Python has escaped the program's strings
      else output.append(diagramFrame(request[1], text));
    });
    if (ok) setStatus(output.querySelector("strong").textContent);
    else showLine(progress ? `Stopped after ${progress}.` : "Stopped.");
  };
  const choices = names.length > 1 ? [scenario, faults, seconds] : [faults, seconds];
  cell.after(element("div", "live-bar", runButton("Explore", run), ...choices), output);
}
