// The file in an export that holds the reader's progress: { "format": 1, "passes": { LAB: { TEST: STAMP } } }.
import { loadPasses, savedResults, savePasses } from "../passes.js";
import { isStamp, matchesFiles } from "../stamps.js";

export const PROGRESS_FILE = "workspace-progress.json";
const FORMAT = 1;
const MOST_TESTS = 500, MOST_FILES = 200; // in one lab, and in one stamp

/** @typedef {Map<string, [string, unknown][]>} Passes */

/** @param {string[]} labs */
export function formatProgress(labs) {
  const passes = Object.fromEntries(labs.map((lab) => [lab, Object.fromEntries(loadPasses(lab))]));
  return JSON.stringify({ format: FORMAT, passes });
}

/**
 * Return the passes in the given labs, or throw an error whose message completes a sentence about the file.
 * @param {string} text
 * @param {string[]} labs
 * @returns {Passes}
 */
export function parseProgress(text, labs) {
  let file;
  try {
    file = JSON.parse(text);
  } catch {
    file = null;
  }
  if (typeof file?.format === "number" && file.format > FORMAT) throw new Error("is from a later version of the course");
  if (file?.format !== FORMAT || !file.passes) throw new Error("is damaged");
  return new Map(labs.map((lab) => {
    const passes = Object.entries(file.passes[lab] ?? {});
    if (passes.length > MOST_TESTS || !passes.every(isPass)) throw new Error("is damaged");
    return [lab, passes];
  }));
}

/** @param {[string, unknown]} pass */
const isPass = ([test, stamp]) =>
  test.startsWith("test") && (isStamp(stamp) ? stamp.files.length <= MOST_FILES : stamp === null || typeof stamp === "number");

/**
 * Select the passes that add something: this browser has no result for the test, or only one of other code.
 * @param {string} lab
 * @param {[string, unknown][]} passes
 */
function newPasses(lab, passes) {
  const known = new Map([...savedResults(lab)].map(([test, { code }]) => [test, code]));
  for (const [test, stamp] of loadPasses(lab)) known.set(test, stamp);
  return passes.filter(([test, stamp]) => !known.has(test) || (matchesFiles(stamp) && !matchesFiles(known.get(test))));
}

/** @param {Passes} progress */
export const hasNewProgress = (progress) => [...progress].some(([lab, passes]) => newPasses(lab, passes).length);

/**
 * Add imported passes to the saved ones, and return their number. Import the files first.
 * @param {Passes} progress
 */
export function mergeProgress(progress) {
  let number = 0;
  for (const [lab, passes] of progress) {
    const added = newPasses(lab, passes);
    if (added.length) savePasses(lab, new Map([...loadPasses(lab), ...added]));
    number += added.length;
  }
  return number;
}
