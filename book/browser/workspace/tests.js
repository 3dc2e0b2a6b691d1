// The tests' pane: runs tests, and lists those of the current step.
import { button, element, note } from "../dom.js";
import { allFiles, textOf } from "../editors.js";
import { progressOf } from "../passes.js";
import { callPython, setStatus } from "../python.js";
import { stampChecker } from "../stamps.js";
import { onChange } from "../storage.js";
import { testsToConfirm, updateBanner } from "./banner.js";
import { showDetails } from "./details.js";
import { addedFiles } from "./files.js";
import { byId, count, isOptional, lab, required, runnable, scored } from "./lab.js";
import { showPane } from "./layout.js";
import { groupFailures, showOverview } from "./problems.js";
import { inState, resultOf, saveResult, stampTests, stateOf, unsolved } from "./results.js";
import { keepVersion } from "./versions.js";

const MARKS = { passed: "✓", old: "↻", failed: "✗", undecided: "?", untried: "○", unattempted: "–", terminal: "–", waiting: "○", running: "…" };
const LABELS = { old: "passed with older code", terminal: "needs a terminal" };
const ORDER = ["failed", "undecided", "untried", "old", "passed", "unattempted", "terminal"];
let step, selected, shownResult, rows = new Map();
let waiting = new Set(), running; // the tests of the current run that have no result yet
let isStudying = false; // whether the reader has used the results during the current run

const failuresFirst = (names, progress) => ORDER.flatMap((state) => inState(names, progress, state));

function select(name) {
  selected = name;
  shownResult = resultOf(name, progressOf(lab));
  showDetails(name, shownResult, step, runTests);
  update();
  rows.get(name)?.scrollIntoView({ block: "nearest" });
}

function update() {
  const progress = progressOf(lab), isCurrent = stampChecker(lab);
  const isOld = (name) => {
    const result = resultOf(name, progress);
    return progress.old.has(name) || (!progress.passed.has(name) && result !== undefined && !isCurrent(result.code));
  };
  for (const [name, row] of rows) {
    const state = name === running ? "running" : waiting.has(name) ? "waiting" : stateOf(name, progress);
    row.className = isOld(name) && state !== "old" ? `${state} old` : state;
    if (row.firstChild.textContent !== MARKS[state]) row.firstChild.textContent = MARKS[state]; // or every row is redrawn
    row.title = LABELS[state] ?? state;
    row.setAttribute("aria-label", `${name}, ${lab.tests[name].optional ? "optional, " : ""}${row.title}`);
    row.setAttribute("aria-current", name === selected);
  }
  byId("details").classList.toggle("is-old", isOld(selected));
  const tests = scored(step.tests), number = inState(tests, progress, "passed", "old").length, old = tests.filter(isOld).length;
  const untried = inState(tests, progress, "untried", "terminal").length;
  const age = old ? note(`${old + untried < tests.length ? "partly " : ""}before your last edit`) : "";
  const summary = byId("summary");
  if (waiting.size) summary.replaceChildren(`Running: ${count(waiting.size, "test")} to go`);
  else if (untried === tests.length) summary.replaceChildren(`${count(step.tests.length, "test")} in this step`);
  else summary.replaceChildren(`${number} of ${tests.length} ${tests.length < step.tests.length ? "required tests " : ""}passed `, age);
  updateBanner(step, progress, waiting.size > 0, runTests);
}

// List the step's tests, beginning with the failures of each problem, and return the first one's name.
function sortRows() {
  const progress = progressOf(lab), list = byId("test-list"), focused = document.activeElement;
  const groups = groupFailures(inState(step.tests, progress, "failed"), (name) => resultOf(name, progress)?.problem);
  const failed = groups.flatMap(({ tests }) => tests), names = [...new Set([...failed, ...failuresFirst(step.tests, progress)])];
  const titles = new Map(groups.map(({ title, tests }) => [tests[0], title]));
  if (groups.length) titles.set(names[failed.length], "Other tests");
  list.replaceChildren(...names.map((name) => element("li", "", titles.has(name) ? element("div", "problem", titles.get(name)) : "", rows.get(name))));
  list.scrollTop = 0;
  if (list.contains(focused)) focused.focus();
  return names[0];
}

export function showTestsOf(newStep) {
  step = newStep;
  showOverview();
  rows = new Map(step.tests.map((name) => [name, button(element("span", "mark"), () => select(name))]));
  for (const [name, row] of rows) {
    const isMarked = lab.tests[name].optional && !isOptional(step); // otherwise the step's title says so
    const words = name.replace(/_on_own_layers$/, "").split(/(?<=_)/);
    row.append(element("code", "", ...words.flatMap((word) => [word, element("wbr")])), isMarked ? note("optional") : lab.terminal.includes(name) ? note("terminal") : "");
  }
  select(sortRows());
}

// Run tests. With `seed`, run only that seed. If they were the lab's last unsolved ones, also rerun the old passes.
export async function runTests(selection, seed = null) {
  showPane("tests");
  const names = runnable(selection), wasUnsolved = unsolved(required(names), progressOf(lab)).length > 0;
  if (!names.length) return setStatus("This step's tests can only run on your computer.");
  const verdicts = new Map();
  let ok = await runBatch(names, seed, "Running the tests…", verdicts);
  const old = ok && wasUnsolved ? testsToConfirm(progressOf(lab)) : [];
  if (old.length) ok = await runBatch(old, null, "Rerunning the tests that passed with older code…", verdicts);
  const total = new Set([...names, ...old]).size, rest = total - verdicts.size;
  const number = [...verdicts.values()].filter((verdict) => verdict === "PASS").length;
  if (ok) setStatus(`Finished. ${number} of ${count(total, "test")} passed${rest ? `, and ${rest} did not run` : ""}.`);
}

// Run tests, beginning with those that failed last time, and add to `verdicts`. Resolve to whether Python finished.
async function runBatch(names, seed, status, verdicts) {
  const stampOf = stampTests(), messages = [];
  for (const file of [...lab.files, ...addedFiles()]) keepVersion(file, textOf(file), "tested");
  waiting = new Set(failuresFirst(names, progressOf(lab)));
  let hasFailure = false;
  isStudying = false;
  showOverview();
  const addResult = ({ overview, ...result }) => {
    showOverview(overview);
    verdicts.set(result.name, result.verdict);
    waiting.delete(result.name);
    running = undefined;
    saveResult(result, stampOf(result.name), seed !== null);
    // Show the first failure as soon as it is known, and then let the reader study it.
    const isFirstFailure = !hasFailure && result.verdict !== "PASS" && (result.attempted || isOptional(step)) && rows.has(result.name);
    hasFailure ||= isFirstFailure;
    if (isFirstFailure || result.name === selected) select(result.name);
  };
  update();
  sortRows();
  const request = JSON.stringify({ lab: lab.lab, names: [...waiting], seed });
  const ok = await callPython("run_tests", [request, allFiles()], status, (kind, text) => {
    if (kind === "started") running = text;
    else if (kind === "result") addResult(JSON.parse(text));
    else if (kind === "text") messages.push(text);
    update();
  });
  waiting = new Set();
  running = undefined;
  update();
  const gravest = sortRows();
  if (hasFailure && !isStudying && gravest !== selected && verdicts.has(gravest)) select(gravest);
  if (messages.length) byId("details").prepend(element("pre", "observed", messages.join("\n")));
  return ok;
}

export function setUpTests() {
  for (const type of ["pointerdown", "wheel", "keydown"]) byId("tests-pane").addEventListener(type, () => (isStudying = true), { passive: true });
  onChange(() => step && update());
  addEventListener("themechange", () => shownResult?.diagram && select(selected));
}
