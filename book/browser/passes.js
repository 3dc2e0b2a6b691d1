// The tests of each lab that passed when they last ran, with the stamps of those runs.
import { isStamp, stampChecker } from "./stamps.js";
import { loadRecord, recordNames, RESULTS, saveRecord } from "./storage.js";

/**
 * Return each test's latest saved result, with its stamp as `code`.
 *
 * The workspace saves one record per test, under "lab#test". Release ca305d57 saved one per button,
 * under "lab:check" and "lab/file"; those are read first, because they are older.
 * @param {string} lab
 * @returns {Map<string, any>}
 */
export function savedResults(lab) {
  const results = new Map();
  for (const name of [..."/:#"].flatMap((separator) => recordNames(RESULTS + lab + separator))) {
    const { code, tests } = loadRecord(name) ?? {};
    for (const test of Array.isArray(tests) ? tests : []) if (test?.name) results.set(test.name, { ...test, code });
  }
  return results;
}

/**
 * Return the stamp of each pass, by test. Released pages saved the names apart from the results.
 * @param {string} lab
 * @returns {Map<string, unknown>}
 */
export function loadPasses(lab) {
  const stamps = loadRecord(`passes/${lab}`), names = loadRecord(`progress/${lab}`);
  if (typeof stamps === "object") return new Map(Object.entries(stamps));
  if (!Array.isArray(names)) return new Map();
  const results = savedResults(lab);
  return new Map(names.map((name) => {
    const result = results.get(name);
    return [name, result?.verdict === "PASS" && !result.hasOneSeed ? result.code : null];
  }));
}

/**
 * @param {string} lab
 * @param {Map<string, unknown>} passes
 */
export const savePasses = (lab, passes) => saveRecord(`passes/${lab}`, Object.fromEntries(passes));

/** @typedef {{ passed: Set<string>, old: Set<string>, released: Set<string> }} Progress */

/**
 * Divide a lab's passes into those of the current code and those of older code. `released` has the
 * passes that a released page saved, whose tests may have changed since.
 * @param {import("./stamps.js").Lab & { lab: string, terminal: string[] }} workspace
 * @returns {Progress}
 */
export function progressOf(workspace) {
  const passed = new Set(), old = new Set(), released = new Set(), isCurrent = stampChecker(workspace);
  for (const [name, stamp] of loadPasses(workspace.lab)) {
    if (workspace.terminal.includes(name)) continue;
    (isCurrent(stamp) ? passed : old).add(name);
    if (!isStamp(stamp)) released.add(name);
  }
  return { passed, old, released };
}

/** @typedef {{ passed: number, old: number, total: number, isComplete: boolean, isFinished: boolean }} Tally */

/**
 * Count the passes, including old ones, among the `total` tests for which `counts` is true. The tests are complete
 * if the current code has passed all that a browser can run, and finished if no pass is from a released page.
 * @param {{ terminal: string[] }} workspace
 * @param {Progress} progress
 * @param {(name: string) => boolean} counts
 * @param {number} total
 * @returns {Tally}
 */
export function tally({ terminal }, progress, counts, total) {
  const number = (/** @type {Iterable<string>} */ names) => [...names].filter(counts).length;
  const runnable = total - number(terminal); // saved passes may include tests that no longer exist
  const current = Math.min(number(progress.passed), runnable), old = Math.min(number(progress.old), runnable - current);
  const isComplete = current > 0 && current === runnable;
  const isFinished = isComplete && !number([...progress.released].filter((name) => progress.passed.has(name)));
  return { passed: current + old, old, total, isComplete, isFinished };
}

/** @param {Tally} tally */
export const describeCount = ({ passed, old, total }) => `${passed} of ${total} test${total === 1 ? "" : "s"} passed${old ? ` (${old} old)` : ""}`;

/** @param {Tally} tally */
export const abbreviateCount = ({ passed, old, total, isComplete }) => `${passed}/${total}${isComplete ? " ✓" : old ? " old" : ""}`;

/** @param {Tally} lab */
export function describeProgress(lab) {
  if (!lab.isFinished) return describeCount(lab);
  return lab.passed < lab.total ? `${lab.passed} of ${lab.total}, finished in the browser ✓` : `${describeCount(lab)} ✓`;
}
