// A stamp identifies the code and the tests that produced a result, so that the result can be shown as old.
import { loadFile, savedFiles } from "./storage.js";

/** @typedef {{ files: string[], hash: string, suite: string }} Stamp */
/** @typedef {{ suite: string, labFiles: string[] }} Lab */

const IMPORT = /\b(?:from|import)\s(?:[^(\n\\]|\\\n)*(?:\([^()]*\))?/g;

/**
 * @param {string[]} files
 * @param {number} factor
 */
function polynomialHash(files, factor) {
  const text = JSON.stringify(files.map(loadFile));
  let hash = 0;
  for (let i = 0; i < text.length; i += 1) hash = (Math.imul(hash, factor) + text.charCodeAt(i)) | 0;
  return hash;
}

// With a small factor, changes to two adjacent characters could cancel out.
const hashOf = (/** @type {string[]} */ files) => polynomialHash(files, 0x9e3779b1).toString(36);

/**
 * Stamp `files`, and the reader's other files that they import, directly or not.
 * @param {string[]} files
 * @param {Lab} lab
 * @returns {Stamp}
 */
export function stampOf(files, { suite }) {
  const covered = new Set(files), saved = savedFiles();
  for (const file of covered) {
    for (const statement of loadFile(file)?.match(IMPORT) ?? []) {
      const words = new Set([file.split("/")[0], ...statement.split(/\W+/)]);
      for (const other of saved) {
        const [directory, module] = other.split(/[/.]/);
        if (words.has(directory) && words.has(module)) covered.add(other);
      }
    }
  }
  return { files: [...covered], hash: hashOf([...covered]), suite };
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
