// The Tests tab: runs tests, and lists the problems and tests of the current step.
import { button, element, note } from "../dom.js";
import { allFiles, textOf } from "../editors.js";
import { describeCount, progressOf } from "../passes.js";
import { callPython, setStatus } from "../python.js";
import { stampChecker } from "../stamps.js";
import { onChange } from "../storage.js";
import { addAdvice, clearAdvice, showAdvice } from "./advice.js";
import { testsToConfirm, updateBanner } from "./banner.js";
import { Baselines, hasNewerBaseline } from "./baselines.js";
import { showDetails } from "./details.js";
import { addedFiles, markFunctions, remainingStubs, revealFunction } from "./files.js";
import { byId, count, isOptional, lab, required, runnable } from "./lab.js";
import { showPane } from "./layout.js";
import { describeBroken, groupFailures, markProblem, showProblems } from "./problems.js";
import { inState, isUnfinished, problemsOf, resultOf, saveResult, stampTests, stateOf, tallyOf, unsolved } from "./results.js";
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

// Select a test, and scroll the editor to the lines that it marks.
function study(name) {
  select(name);
  revealFunction();
}

function unfoldTests(isOpen) {
  if (!isOpen && byId("test-list").contains(document.activeElement)) byId("show-tests").focus();
  byId("test-list").hidden = !isOpen;
  byId("show-tests").setAttribute("aria-expanded", isOpen);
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
  markFunctions(shownResult && isCurrent(shownResult.code) ? shownResult.problem?.functions : []);
  markProblem(selected);
  const results = step.tests.map((name) => resultOf(name, progress)).filter(Boolean);
  const current = results.filter(({ code }) => isCurrent(code));
  showAdvice(shownResult, current);
  const reached = reachedTests(progress), judged = current.filter(({ name }) => reached.includes(name));
  const score = `${step === lab.ending ? "All steps" : "This step"}: ${describeCount(tallyOf(step.tests, progress))}`;
  if (waiting.size) byId("summary").replaceChildren(`Running: ${count(waiting.size, "test")} to go`);
  else byId("summary").replaceChildren(score, element("span", "failed", describeBroken([...judged.filter(({ name }) => name === selected), ...judged])));
  updateBanner(step, progress, waiting.size > 0, runTests);
}

// Return the tests whose failures count as broken guarantees. No later step's do while the first unfinished one lacks
// some of its code. While stubs remain, the ending leaves out unwritten steps.
function reachedTests(progress) {
  const first = lab.steps.find((each) => isUnfinished(each, progress));
  if (first && problemsOf(first.tests, progress).some(({ premature }) => premature)) return first.tests.filter((name) => step.tests.includes(name));
  const stubs = step === lab.ending ? remainingStubs() : [];
  if (!stubs.length) return step.tests;
  return first?.stubs.some((stub) => !stubs.includes(stub)) ? first.tests : [];
}

// List the step's problems and tests, beginning with the clearest failure. Return the tests in that order.
// Passes go before failures that are no longer problems.
function sortRows() {
  const progress = progressOf(lab), list = byId("test-list"), focused = document.activeElement;
  const problems = problemsOf(step.tests, progress), groups = groupFailures(problems.filter(({ name }) => !waiting.has(name)));
  const isOutdated = !problems.length && !waiting.size && inState(step.tests, progress, "failed", "undecided").length > 0;
  const first = isOutdated ? inState(step.tests, progress, "passed") : groups.flat().map(({ name }) => name);
  const names = [...new Set([...first, ...failuresFirst(step.tests, progress)])];
  showProblems(groups, study);
  list.replaceChildren(...names.map((name) => element("li", "", rows.get(name))));
  list.scrollTop = 0;
  if (list.contains(focused)) focused.focus();
  if (!isStudying) unfoldTests(!groups.length);
  return names;
}

export function showTestsOf(newStep) {
  step = newStep;
  isStudying = false;
  clearAdvice();
  rows = new Map(step.tests.map((name) => [name, button(element("span", "mark"), () => study(name))]));
  for (const [name, row] of rows) {
    const isMarked = lab.tests[name].optional && !isOptional(step); // otherwise the step's title says so
    const words = name.replace(/_on_own_layers$/, "").split(/(?<=_)/);
    row.append(element("code", "", ...words.flatMap((word) => [word, element("wbr")])), isMarked ? note("optional") : lab.terminal.includes(name) ? note("terminal") : "");
  }
  select(sortRows()[0]);
}

// Run tests. With `seed`, run only that seed. If they were the lab's last unsolved ones, also rerun the old passes.
// Resolve to the tests that did not pass.
export async function runTests(selection, seed = null) {
  showPane("tests");
  const names = runnable(selection), wasUnsolved = unsolved(required(names), progressOf(lab)).length > 0;
  if (!names.length) {
    setStatus("This step's tests can only run on your computer.");
    return [];
  }
  const verdicts = new Map();
  clearAdvice();
  let ok = await runBatch(names, seed, "Running the tests…", verdicts);
  const old = ok && wasUnsolved ? testsToConfirm(progressOf(lab)) : [];
  if (old.length) ok = await runBatch(old, null, "Rerunning the tests that passed with older code…", verdicts);
  const failed = [...verdicts.keys()].filter((name) => verdicts.get(name) !== "PASS"), isWhole = verdicts.size === new Set([...names, ...old]).size;
  if (ok) setStatus(`Finished. ${!isWhole ? "Some tests did not run" : failed.length ? "This run did not pass" : "This run passed"}.`);
  return failed;
}

// Run tests, beginning with this step's and its last failures, and add to `verdicts`. Resolve to whether Python finished.
async function runBatch(names, seed, status, verdicts) {
  const stampOf = stampTests(), start = Date.now(), messages = [];
  for (const file of [...lab.files, ...addedFiles()]) keepVersion(file, textOf(file), "tested");
  waiting = new Set([names.filter((name) => rows.has(name)), names].flatMap((each) => failuresFirst(each, progressOf(lab))));
  const baselines = new Baselines([...waiting], stampOf);
  let hasFailure = false;
  isStudying = false;
  const addResult = (result) => {
    const isExcused = lab.tests[result.name].optional && required(names).length > 0;
    verdicts.set(result.name, isExcused ? "PASS" : result.verdict);
    waiting.delete(result.name);
    running = undefined;
    if (result.edit && hasNewerBaseline(result.name, result.edit.step)) result.edit = null; // this run has finished a nearer step
    const stamp = stampOf(result);
    saveResult({ ...result, start }, stamp, seed !== null);
    if (result.verdict === "PASS" && seed === null) baselines.addPass(result.name, stamp.files);
    // Show the first failure as soon as it is known, and then let the reader study it.
    const isFirstFailure = !hasFailure && result.verdict !== "PASS" && (result.attempted || isOptional(step)) && rows.has(result.name);
    hasFailure ||= isFirstFailure;
    if (result.verdict !== "PASS") sortRows();
    if (isFirstFailure || result.name === selected) study(result.name);
  };
  update();
  sortRows();
  const request = JSON.stringify({ lab: lab.lab, names: [...waiting], seed, baselines: baselines.forPython() });
  const ok = await callPython("run_tests", [request, allFiles()], status, (kind, text) => {
    if (kind === "started") running = text;
    else if (kind === "result") addResult(JSON.parse(text));
    else if (kind === "advice") addAdvice(text);
    else if (kind === "text") messages.push(text);
    update();
  });
  waiting = new Set();
  running = undefined;
  const clearest = sortRows().find((name) => verdicts.has(name));
  if (clearest && !isStudying && clearest !== selected && (hasFailure || !verdicts.has(selected))) study(clearest);
  else update();
  if (messages.length) byId("details").prepend(element("p", "observed", messages.join("\n")));
  return ok;
}

export function setUpTests() {
  for (const type of ["pointerdown", "wheel", "keydown"]) byId("tests-pane").addEventListener(type, () => (isStudying = true), { passive: true });
  byId("show-tests").addEventListener("click", () => unfoldTests(byId("test-list").hidden));
  onChange(() => step && update());
  addEventListener("themechange", () => shownResult?.diagram && select(selected));
}
