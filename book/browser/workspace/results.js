// The latest result of each test. Diagrams are too large to save, so they last only as long as the page.
import { loadPasses, savedResults, savePasses, tally } from "../passes.js";
import { stampChecker, stamper } from "../stamps.js";
import { RESULTS, saveRecord } from "../storage.js";
import { lab, required, scored } from "./lab.js";

const results = savedResults(lab.lab);

// Return a function that stamps a result with the code as it is now. Python names the files that the test uses.
export function stampTests() {
  const stamp = stamper(lab);
  return ({ files = lab.files }) => stamp(files);
}

export function saveResult({ diagram, ...test }, code, hasOneSeed) {
  const passes = loadPasses(lab.lab);
  if (test.verdict !== "PASS") passes.delete(test.name);
  else if (!hasOneSeed) passes.set(test.name, code); // one seed does not show that all of them pass
  results.set(test.name, { ...test, code, diagram, hasOneSeed });
  savePasses(lab.lab, passes);
  saveRecord(`${RESULTS}${lab.lab}#${test.name}`, { code, tests: [{ ...test, hasOneSeed }] });
}

// Return a test's result, unless another tab or an import has superseded it.
export function resultOf(name, { passed, old }) {
  const result = results.get(name), hasPassed = passed.has(name) || old.has(name);
  return (result?.verdict === "PASS" ? hasPassed || result.hasOneSeed : !hasPassed) ? result : undefined;
}

// Return "passed", "old" (passed with older code), "failed", "undecided", "untried", "terminal" or, for an
// optional test whose code is still a stub, "unattempted".
export function stateOf(name, { passed, old }) {
  if (lab.terminal.includes(name)) return "terminal";
  if (passed.has(name)) return "passed";
  if (old.has(name)) return "old";
  const { verdict = "PASS", attempted = true } = results.get(name) ?? {};
  return verdict === "PASS" ? "untried" : !attempted ? "unattempted" : verdict === "FAIL" ? "failed" : "undecided";
}

// Count the passes of a step or of the lab.
export function tallyOf(names, progress) {
  const tests = scored(names);
  return tally(lab, progress, (name) => tests.includes(name), tests.length);
}

export const inState = (names, progress, ...states) => names.filter((name) => states.includes(stateOf(name, progress)));

// Return the failures to list as problems. One of older code may well be fixed, so it drops out once a later run
// has a result among these tests.
export function problemsOf(names, progress) {
  const isCurrent = stampChecker(lab), startOf = (name) => results.get(name)?.start ?? 0, latest = Math.max(...names.map(startOf));
  return inState(names, progress, "failed", "undecided").map((name) => results.get(name)).filter(({ name, code }) => isCurrent(code) || startOf(name) === latest);
}

// Return the tests that a browser can run, and that have not passed with any code.
export const unsolved = (names, progress) => inState(names, progress, "failed", "undecided", "untried", "unattempted");

// Return whether a step is still to be done. A step without points never is.
export const isUnfinished = (step, progress) => unsolved(required(step.tests), progress).length > 0;
