// The selected test: what happened, links to the rule, hint and code, the debugger, and the rest folded.
import { diagramFrame } from "../diagram.js";
import { button, element, link, note } from "../dom.js";
import { runButton } from "../python.js";
import { terminalNote } from "../terminal.js";
import { showDebugger } from "./debugger.js";
import { goToLine, resolveFile } from "./files.js";
import { byId, count, lab } from "./lab.js";
import { ruleLabel } from "./rules.js";
import { showSource } from "./source.js";
import { revealHint, revealRule, stepForRule } from "./steps.js";

// Matches `kv/server.py:12`, and `kv/server.py", line 12` in a traceback.
const LOCATION = /(?<![\w/])([\w/]+\.py)(?::|"?, line )(\d+)/g;
const LONGEST_FIELD = 240; // characters; longer faults or steps are folded, to leave room for the diagram
const DIFF_LINES = 7; // the rest of a longer diff is folded
const DIFF_CLASSES = { "+": "added", "-": "removed", " ": "unchanged" };
const pane = byId("details"), buttons = byId("actions");
const actionLink = (label, action) => Object.assign(button(label, action), { className: "link" });
const stepButton = (result) => runButton("Step through", () => showDebugger(result));

export function withLinks(text) {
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
export const withCodeAndLinks = (text) => withCode(text).flatMap((part) => (typeof part === "string" ? withLinks(part) : part));
const field = (name, content) => element("div", "field", element("h3", "", name), content);
const block = (text, className = "") => element("pre", className, ...withLinks(text));
const sentence = (name, text) => text && field(name, element("p", "", ...withCode(text)));

// Return the rows of a traceback. Each location in them opens the editor at its line.
const frames = (rows) => rows.length && element("div", "frames", ...rows.map((row) => element("div", "", ...withLinks(row))));

function fold(title, ...parts) {
  const box = element("details", "", element("summary", "", title), ...parts.filter(Boolean));
  box.addEventListener("toggle", () => {
    for (const output of box.querySelectorAll(".output")) output.scrollTop = output.scrollHeight;
    if (box.open) box.scrollIntoView({ block: "nearest" });
  });
  return parts.some(Boolean) ? box : "";
}

// Return the edit that has broken a test, if it passed before. Each changed place opens the editor at its line.
function breakingEdit({ edit }) {
  if (!Array.isArray(edit?.diff) || !edit.diff.length) return "";
  const rows = edit.diff.map(String).map((line) => (DIFF_CLASSES[line[0]] ? element("div", DIFF_CLASSES[line[0]], line) : element("div", "", ...withLinks(line))));
  const rest = rows.length > DIFF_LINES + 1 ? rows.splice(DIFF_LINES) : [];
  const title = element("p", "", element("b", "", "This test passed before this edit:"));
  return element("div", "edit", title, element("div", "diff", ...rows), fold("The rest of the edit", rest.length && element("div", "diff", ...rest)));
}

function setFullWindow(box, isFull) {
  box.classList.toggle("full-window", isFull);
  box.querySelector("button").textContent = isFull ? "Back to the code" : "Step through";
  box.querySelector("iframe").contentWindow.postMessage({ fillsWindow: isFull }, "*");
  for (const other of document.querySelectorAll("header, main > :not(#tests-pane), #tests-pane > :not(#details), #details > :not(.diagram)")) other.inert = isFull;
  box.querySelector("button").focus({ preventScroll: true });
  if (!isFull) pane.scrollTop = 0;
}

function leaveFullWindow() {
  for (const box of pane.querySelectorAll(".full-window")) setFullWindow(box, false);
}

// Return a failure's picture, which grows into the whole debugger. If no code was recorded, Python must repeat the run for that.
function diagram(result) {
  const { name, diagram: html, minimized, recorded } = result;
  const toggle = recorded ? button("Step through", () => setFullWindow(box, !box.matches(".full-window"))) : stepButton(result);
  const title = element("h3", "", `${name}${minimized ? ", minimized" : ""}`);
  const box = element("div", "diagram", element("div", "diagram-bar", title, toggle), diagramFrame(name, html, { hasEditor: true, view: "Sequence" }));
  return box;
}

// Return the links to the rule or clause that the failed check cites, or else to the test's rules, and to the hints.
function helpLinks(name, failure, step) {
  const { rule, clause, isInvariant, blamesLowerLab, hasCitation = true } = failure?.problem ?? {};
  const isOfLowerLab = rule ? rule.lab !== lab.lab : blamesLowerLab;
  if (isOfLowerLab) return [note(`See ${failure.rule}.`)]; // such as Raft's handout, which this page lacks
  const cited = rule && lab.rules[rule.key], ids = cited ? [cited] : hasCitation ? lab.tests[name].rules : [];
  const links = ids.map((id) => actionLink(ruleLabel(id, clause), () => revealRule(id, clause)));
  const home = isInvariant ? step : stepForRule(cited, step); // steps cite the invariants only as a whole
  if (home !== step) links.push(link(`Hints in ${home.title}`, `#${home.id}`));
  else if (failure && step.hints) links.push(actionLink("Hint", revealHint));
  return links;
}

function describeFailure(name, result, step) {
  const { guarantee, optional } = lab.tests[name], { observed = "", problem, premature } = result, atFault = !premature && problem?.atFault;
  const { expected = guarantee, warning, faults, steps, code, functions = [], stub, stubPlace, task, traceback } = problem ?? {};
  const help = element("span", "help", ...helpLinks(name, result, step));
  if (stub) {
    const location = stubPlace ?? observed.match(LOCATION)?.[0]; // a saved result may be older than that field
    return [breakingEdit(result), element("p", "observed", ...withLinks(`Write ${stub}${location ? ` (${location})` : ""}.`)), help, element("div", "folds", printed(result))];
  }
  const causes = Object.entries({ Faults: faults, Steps: steps }).filter(([, text]) => text), isLong = ([, text]) => text.length > LONGEST_FIELD;
  const points = optional ? "optional" : result.verdict === "FAIL" && !result.hasOneSeed && `${result.points} of ${count(result.max_points, "point")}`;
  const more = fold(
    "More details",
    sentence("Test", [`\`${name}\``, `seed ${result.seed}`, points].filter(Boolean).join(", ")),
    expected !== guarantee && sentence("Purpose", guarantee),
    functions.length && sentence("At fault", atFault),
    result.details && field("Details", block(result.details)),
    code && field("Code", block(code)),
    !result.notice && result.state && field("State", block(result.state)),
  );
  return [
    breakingEdit(result),
    premature && element("p", "", "If you have written this step, this is why it fails:"),
    task && field("Failed task", element("p", "observed", ...withLinks(task.split("\n")[0]))),
    task && frames(task.split("\n").slice(1)),
    field("Observed", element("p", "observed", ...observed.split(/(?<=\n)/).map((line) => element("span", "", ...withLinks(line))))),
    traceback && frames(traceback.split("\n")),
    warning && field("Warning", element("p", "", ...withCodeAndLinks(warning))),
    expected ? field("Expected", element("p", "", ...withCode(expected), " ", help)) : help,
    ...causes.filter((each) => !isLong(each)).map(([label, text]) => sentence(label, text.replaceAll("\n", "; "))),
    !functions.length && sentence("At fault", atFault),
    result.edit?.changed && field("Changed", element("p", "", result.edit.changed)),
    result.notice && note(result.notice),
    result.diagram && diagram(result),
    element("div", "folds", ...causes.filter(isLong).map(([label, text]) => fold(label, block(text))), printed(result), more),
  ];
}

const printed = ({ output }) => fold("Printed output", output && block(output, "output"));

function describeTest(name, result, step) {
  const { guarantee, optional } = lab.tests[name], isScored = result && !optional && !result.hasOneSeed;
  return [
    result?.observed && element("p", "observed", ...withLinks(result.observed)),
    sentence(name, guarantee),
    element("p", "help", ...helpLinks(name, undefined, step), isScored ? note(count(result.points, "point")) : ""),
    optional && note("This test is optional, and costs no points."),
    lab.terminal.includes(name) && terminalNote([name]),
    result?.hasOneSeed && result.verdict === "PASS" && note(`The test passed with seed ${result.seed}. Run it again to try all of its seeds.`),
    result?.output && field(`Printed output (seed ${result.seed})`, block(result.output, "output")),
  ];
}

// Show a test and its result, if it has one. `run` takes the names of tests and an optional seed.
export function showDetails(name, result, step, run) {
  leaveFullWindow();
  if ([pane, buttons].some((box) => box.contains(document.activeElement))) pane.focus({ preventScroll: true });
  pane.replaceChildren();
  buttons.replaceChildren();
  pane.scrollTop = 0;
  if (!name) return;
  const failed = result && result.verdict !== "PASS" && result.attempted !== false;
  if (!lab.terminal.includes(name)) buttons.append(runButton("Run only this test", () => run([name])));
  if (failed) buttons.append(runButton("Repeat seed", () => run([name], result.seed)));
  if (result && result.verdict !== "UNKNOWN" && !(result.diagram && !result.problem?.stub)) buttons.append(stepButton(result));
  buttons.append(runButton("Read the test", () => showSource(name)));
  const parts = (failed ? describeFailure : describeTest)(name, result, step);
  pane.append(element("p", "age", "This result is old: your code or the tests have changed since."), ...parts.filter(Boolean));
  for (const each of pane.querySelectorAll("pre")) each.tabIndex = 0; // so that the keyboard can scroll it
  for (const output of pane.querySelectorAll(".output")) output.scrollTop = output.scrollHeight;
}

addEventListener("keydown", ({ key }) => key === "Escape" && leaveFullWindow());

// The debugger's frame reports a click on a location, and the Escape key.
addEventListener("message", ({ source, data }) => {
  const frame = [...document.querySelectorAll("#details iframe, dialog.debugger iframe")].find((each) => each.contentWindow === source);
  if (!frame) return;
  const [location] = String(data.location ?? "").matchAll(LOCATION), file = location && resolveFile(location[1]);
  if (!file && !data.escape) return;
  frame.closest("dialog")?.close();
  leaveFullWindow();
  if (file) goToLine(file, Number(location[2]));
});
