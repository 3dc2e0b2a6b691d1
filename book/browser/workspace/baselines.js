// Copies of the files with which each test last passed, and with which each step was first finished.
import { allFiles } from "../editors.js";
import { loadPasses } from "../passes.js";
import { isStamp } from "../stamps.js";
import { BASELINES, loadRecord, saveRecord } from "../storage.js";
import { addedFiles } from "./files.js";
import { lab, runnable, scored } from "./lab.js";

/** @typedef {Record<string, string>} Files Texts by names such as "raft/log.py". */
/** @typedef {Map<string, Files>} Copies Its keys are the names of tests, and those of `stepKey`. */
/** @typedef {{ name: string, tests: string[] }} Step */

const RECORD = BASELINES + lab.name;
/** @type {Step[]} */
const steps = lab.steps;
const stepKey = (/** @type {string} */ name) => `step ${name}`;
const isText = (/** @type {unknown} */ text) => typeof text === "string" && !/\p{Surrogate}/u.test(text); // as Python requires

/**
 * List each distinct text once, and replace the texts in the copies with their indexes.
 * @param {Copies} copies
 */
function pack(copies) {
  const texts = [...new Set([...copies.values()].flatMap(Object.values))];
  const indexed = (/** @type {Files} */ files) => Object.fromEntries(Object.entries(files).map(([file, text]) => [file, texts.indexOf(text)]));
  return { texts, copies: Object.fromEntries([...copies].map(([key, files]) => [key, indexed(files)])) };
}

/**
 * Return the saved copies, except damaged ones.
 * @returns {Copies}
 */
function loadCopies() {
  const { texts, copies } = loadRecord(RECORD) ?? {}, loaded = new Map();
  const valid = Array.isArray(texts) ? texts.map((text) => (isText(text) ? text : undefined)) : [];
  for (const [key, indexes] of Object.entries(copies ?? {})) {
    const files = Object.entries(indexes ?? {}).map(([file, index]) => [file, Number.isInteger(index) ? valid[index] : undefined]);
    if (files.length && files.every(([file, text]) => isText(file) && text !== undefined)) loaded.set(key, Object.fromEntries(files));
  }
  return loaded;
}

/**
 * Return a test's baseline. `step` is "" if the test itself has passed, or else names the nearest earlier finished step.
 * @param {string} test
 * @param {Copies} copies
 */
function baselineOf(test, copies) {
  const earlier = steps.slice(0, steps.findIndex(({ tests }) => tests.includes(test)));
  const step = copies.has(test) ? "" : earlier.findLast(({ name }) => copies.has(stepKey(name)))?.name;
  return { step, files: step === undefined ? undefined : copies.get(step ? stepKey(step) : test) };
}

// The baselines of a run of tests. Create it when the run starts, because the reader may edit during the run.
export class Baselines {
  /**
   * @param {string[]} tests
   * @param {(result: { files: string[] }) => import("../stamps.js").Stamp} stampOf
   */
  constructor(tests, stampOf) {
    this.tests = tests;
    this.stampOf = stampOf;
    /** @type {string[]} */
    this.ownFiles = [...lab.files, ...addedFiles()];
    /** @type {Files} */
    this.tested = allFiles();
  }

  // Return the `Baselines` of `edits.py`. A new module was empty.
  forPython() {
    const saved = loadCopies(), copies = new Map(), stepNames = new Map();
    const empty = Object.fromEntries(this.ownFiles.map((file) => [file, ""]));
    for (const test of this.tests) {
      const { step, files } = baselineOf(test, saved);
      if (!files) continue;
      copies.set(test, { ...empty, ...files });
      stepNames.set(test, step);
    }
    return { ...pack(copies), steps: Object.fromEntries(stepNames) };
  }

  /**
   * Keep the tested files for a test whose pass has been saved, and for the steps that it finishes for the first time.
   * @param {string} test
   * @param {string[]} used The files that it uses, which may include another lab's.
   */
  addPass(test, used) {
    const copy = (/** @type {string[]} */ others) => Object.fromEntries([...this.ownFiles, ...others].map((file) => [file, this.tested[file]]));
    const copies = loadCopies().set(test, copy(used)), passes = loadPasses(lab.lab);
    const hasPassed = (/** @type {string} */ name) => {
      const stamp = passes.get(name);
      return isStamp(stamp) && stamp.hash === this.stampOf(stamp).hash;
    };
    for (const { name, tests } of steps) {
      if (tests.includes(test) && !copies.has(stepKey(name)) && runnable(scored(tests)).every(hasPassed)) copies.set(stepKey(name), copy([]));
    }
    saveRecord(RECORD, pack(copies));
  }
}

/**
 * Return whether a step has become a test's baseline since Python compared the files with that of `step`.
 * @param {string} test
 * @param {string} step
 */
export const hasNewerBaseline = (test, step) => (baselineOf(test, loadCopies()).step ?? step) !== step;
