// The selected test: its guarantee, its failure with links to the rule, hint and code, and its diagram.
import { diagramFrame } from "../diagram.js";
import { button, element, link, note } from "../dom.js";
import { runButton } from "../python.js";
import { terminalNote } from "../terminal.js";
import { goToLine, resolveFile } from "./files.js";
import { byId, count, lab } from "./lab.js";
import { showLog } from "./log.js";
import { revealHint, revealRule, ruleLabel, stepForRule } from "./steps.js";

// Matches `kv/server.py:12`, and `kv/server.py", line 12` in a traceback.
const LOCATION = /(?<![\w/])([\w/]+\.py)(?::|"?, line )(\d+)/g;
const pane = byId("details"), buttons = byId("actions");
const actionLink = (label, action) => Object.assign(button(label, action), { className: "link" });

function withLinks(text) {
  const parts = [];
  let end = 0;
  for (const { 0: location, 1: path, 2: line, index } of text.matchAll(LOCATION)) {
    const file = resolveFile(path);
    if (!file) continue;
    parts.push(text.slice(end, index), actionLink(location, () => goToLine(file, Number(line))));
    end = index + location.length;
  }
  return [...parts, text.slice(end)];
}

const withCode = (text) => text.split("`").map((part, index) => (index % 2 ? element("code", "", part) : part));
const field = (name, content) => element("div", "field", element("h4", "", name), content);
const block = (text, className = "") => element("pre", className, ...withLinks(text));

function setFullWindow(box, isFull) {
  box.classList.toggle("full-window", isFull);
  box.querySelector("button").textContent = isFull ? "Back to the code" : "Fill the window";
  box.querySelector("iframe").contentWindow.postMessage({ fillsWindow: isFull }, "*");
  for (const other of document.querySelectorAll("header, main > :not(#tests-pane), #tests-pane > :not(#details), #details > :not(.diagram)")) other.inert = isFull;
  box.querySelector("button").focus({ preventScroll: true });
  if (!isFull) pane.scrollTop = 0;
}

function leaveFullWindow() {
  for (const box of pane.querySelectorAll(".full-window")) setFullWindow(box, false);
}

function diagram({ name, diagram: html, minimized, observed }) {
  const toggle = button("Fill the window", () => setFullWindow(box, !box.matches(".full-window")));
  const title = element("h4", "", minimized ? "Diagram of a minimized run" : "Diagram");
  const reminder = element("p", "failed", observed.split("\n")[0]); // shown only in the full window
  const box = element("div", "diagram", element("div", "diagram-bar", title, reminder, toggle), diagramFrame(name, html, { hasEditor: true }));
  return box;
}

// Return the links to the rule that the failed check cites, or else to the test's rules, and to the hints.
function helpLinks(name, failure, step) {
  const { rule, isInvariant, blamesLowerLab, hasCitation = true } = failure?.problem ?? {};
  const isOfLowerLab = rule ? rule.lab !== lab.lab : blamesLowerLab;
  if (isOfLowerLab) return [note(`See ${failure.rule}.`)]; // such as Raft's handout, which this page lacks
  const cited = rule && lab.rules[rule.key], ids = cited ? [cited] : hasCitation ? lab.tests[name].rules : [];
  const links = ids.map((id) => actionLink(ruleLabel(id), () => revealRule(id)));
  const home = isInvariant ? step : stepForRule(cited, step); // steps cite the invariants only as a whole
  if (home !== step) links.push(link(`Hints in ${home.title}`, `#${home.id}`));
  else if (failure && step.hints) links.push(actionLink("Hint", revealHint));
  return links;
}

// Show a test and its result, if it has one. `run` takes the names of tests and an optional seed.
export function showDetails(name, result, step, run) {
  leaveFullWindow();
  if ([pane, buttons].some((box) => box.contains(document.activeElement))) pane.focus({ preventScroll: true });
  pane.replaceChildren();
  buttons.replaceChildren();
  pane.scrollTop = 0;
  if (!name) return;
  const { guarantee, optional } = lab.tests[name], failed = result && result.verdict !== "PASS" && result.attempted !== false;
  const { expected = guarantee, atFault, warning, faults, steps, code } = result?.problem ?? {};
  const help = helpLinks(name, failed ? result : undefined, step);
  if (lab.terminal.includes(name)) help.push(terminalNote([name]));
  else buttons.append(runButton("Run only this test", () => run([name])));
  if (failed) buttons.append(runButton("Repeat seed", () => run([name], result.seed)));
  if (result && result.verdict !== "UNKNOWN") buttons.append(runButton("Whole log", () => showLog(result)));
  if (result?.diagram) buttons.append(button("Diagram", () => setFullWindow(pane.querySelector(".diagram"), true)));
  if (optional) help.push(note("This test is optional, and costs no points."));
  else if (result && result.verdict !== "UNKNOWN" && !result.hasOneSeed) help.push(note(`${result.points} of ${count(result.max_points, "point")}`));
  const parts = [
    element("p", "age", "This result is old: your code or the tests have changed since."),
    field("Expected", element("p", "", ...withCode(expected))),
    atFault && field("At fault", element("p", "", atFault)), // early, because the pane is low
    result?.observed && field(failed && result.verdict === "FAIL" ? `Observed (seed ${result.seed})` : "Observed", block(result.observed, "observed")),
    warning && field("Warning", element("p", "", warning)),
    faults && field("Faults", element("p", "", faults.replaceAll("\n", "; "))),
    !failed && result?.hasOneSeed && note(`The test passed with seed ${result.seed}. Run it again to try all of its seeds.`),
    help.length && element("p", "help", ...help),
    steps && field("Steps", block(steps)),
    code && field("Code", block(code)),
    expected !== guarantee && field("Test", element("p", "", ...withCode(guarantee))),
    result?.details && field("Details", block(result.details)),
    result?.output && field(`Printed output (seed ${result.seed})`, block(result.output, "output")),
    result?.notice && note(result.notice),
    result?.diagram && diagram(result),
    !result?.diagram && !result?.notice && result?.state && field("State", block(result.state)),
    failed && !result.diagram && result.drawn && note("Repeat the seed to see the diagram again."),
  ];
  pane.append(...parts.filter(Boolean));
  for (const each of pane.querySelectorAll("pre")) each.tabIndex = 0; // so that the keyboard can scroll it
  for (const output of pane.querySelectorAll(".output")) output.scrollTop = output.scrollHeight;
}

addEventListener("keydown", ({ key }) => key === "Escape" && leaveFullWindow());

// A diagram's frame reports a click on a location, and the Escape key.
addEventListener("message", ({ source, data }) => {
  if (source !== pane.querySelector("iframe")?.contentWindow) return;
  const [location] = String(data.location ?? "").matchAll(LOCATION), file = location && resolveFile(location[1]);
  if (file || data.escape) leaveFullWindow();
  if (file) goToLine(file, Number(location[2]));
});
