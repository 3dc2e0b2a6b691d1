// A stamp identifies the code and the tests that produced a result, so that the result can be shown as old.
import { loadFile, savedFiles } from "./storage.js";

/** @typedef {{ files: string[], hash: string, suite: string }} Stamp */
/** @typedef {{ suite: string, labFiles: string[] }} Lab */

/** @typedef {(file: string) => string | undefined} Load */

/**
 * @param {string[]} files
 * @param {number} factor
 * @param {Load} load
 */
function polynomialHash(files, factor, load = loadFile) {
  const text = JSON.stringify(files.map(load));
  let hash = 0;
  for (let i = 0; i < text.length; i += 1) hash = (Math.imul(hash, factor) + text.charCodeAt(i)) | 0;
  return hash;
}

// With a small factor, changes to two adjacent characters could cancel out.
const hashOf = (/** @type {string[]} */ files, load = loadFile) => polynomialHash(files, 0x9e3779b1, load).toString(36);

/**
 * Return a function that stamps files as they are now, even if the reader edits them meanwhile.
 * @param {Lab} lab
 * @returns {(files: string[]) => Stamp}
 */
export function stamper({ suite }) {
  const texts = new Map(savedFiles().map((file) => [file, loadFile(file)]));
  return (files) => ({ files, hash: hashOf(files, (/** @type {string} */ file) => texts.get(file)), suite });
}

/**
 * @param {any} value
 * @returns {value is Stamp}
 */
export const isStamp = (value) =>
  Array.isArray(value?.files) && [...value.files, value.hash, value.suite].every((each) => typeof each === "string");

/** @param {unknown} stamp */
export const matchesFiles = (stamp) => isStamp(stamp) && stamp.hash === hashOf(stamp.files);

/**
 * Return a function that tells whether a stamp is current. It caches its answers, so don't keep it.
 * Released pages saved only a number, the hash of all of the lab's files.
 * @param {Lab} lab
 * @returns {(stamp: unknown) => boolean}
 */
export function stampChecker({ suite, labFiles }) {
  const answers = new Map();
  const check = (/** @type {unknown} */ stamp) =>
    isStamp(stamp) ? stamp.suite === suite && matchesFiles(stamp) : stamp === polynomialHash(labFiles, 31);
  return (stamp) => {
    const key = JSON.stringify(stamp);
    if (!answers.has(key)) answers.set(key, check(stamp));
    return answers.get(key);
  };
}
