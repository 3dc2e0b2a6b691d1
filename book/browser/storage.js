// The reader's code, its earlier versions, test results and progress, saved in localStorage.
import { getItem, keysUnder, placesUnder, setItem } from "./edition.js";

const FILES = "course/"; // readers have code under this prefix, so it must never change
const RECORDS = "course-records/";
export const RESULTS = "results/", VERSIONS = "versions/"; // prefixes of the records that a full storage drops
export const BASELINES = `${RESULTS}baselines/`; // below RESULTS, so that the pages of earlier releases can drop them too
const fallback = new Map(); // for browsers that deny access to localStorage or have no room left
const listeners = [];

function read(key) {
  if (fallback.has(key)) return fallback.get(key);
  try {
    return getItem(key);
  } catch {
    return undefined;
  }
}

function persist(key, text) {
  try {
    setItem(key, text);
    return true;
  } catch {
    return false;
  }
}

function storedKeys(prefix, list = keysUnder) {
  try {
    return list(prefix);
  } catch {
    return [];
  }
}

// Return the keys that may be dropped to make room for `key`: baselines, then results, which can be recomputed,
// and then earlier versions from the oldest on. A record never displaces a later kind. All editions share the room.
function expendableKeys(key) {
  const prefixes = [BASELINES, RESULTS, VERSIONS].map((prefix) => RECORDS + prefix);
  const own = prefixes.findIndex((prefix) => key.startsWith(prefix));
  return new Set(prefixes.slice(0, own < 0 ? undefined : own + 1).flatMap((prefix) => storedKeys(prefix, placesUnder)));
}

// Drop expendable records until `text` fits. If it never does, put them back.
function persistWithEviction(key, text) {
  const dropped = new Map();
  for (const other of expendableKeys(key)) {
    dropped.set(other, localStorage.getItem(other));
    localStorage.removeItem(other);
    if (persist(key, text)) return true;
  }
  for (const [other, old] of dropped) localStorage.setItem(other, old);
  return false;
}

function write(key, text) {
  const persisted = persist(key, text) || persistWithEviction(key, text);
  if (persisted) fallback.delete(key);
  else fallback.set(key, text);
  for (const listener of listeners) listener();
  return persisted;
}

const namesUnder = (prefix) => [...new Set([...storedKeys(prefix), ...fallback.keys()])]
  .filter((key) => key.startsWith(prefix) && (!fallback.has(key) || fallback.get(key) !== undefined))
  .map((key) => key.slice(prefix.length)).sort();

export const hasUnsavedFiles = () => [...fallback.keys()].some((key) => key.startsWith(FILES));

// Return the reader's version of a file such as "raft/raft.py", or undefined if it is still the stub.
export const loadFile = (name) => read(FILES + name);

// Return the sorted names of the files that the reader has changed or added.
export const savedFiles = () => namesUnder(FILES);

// Save a file, or remove it if `text` is undefined. Return whether the change will outlive the page.
export const saveFile = (name, text) => write(FILES + name, text);

// Return a saved JSON value, or undefined if it is missing or corrupt.
export function loadRecord(name) {
  try {
    return JSON.parse(read(RECORDS + name)) ?? undefined;
  } catch {
    return undefined;
  }
}

// Save a JSON value, or remove the record if `value` is undefined.
export const saveRecord = (name, value) => write(RECORDS + name, JSON.stringify(value));

// Return the sorted names of the records that start with `prefix`.
export const recordNames = (prefix) => namesUnder(RECORDS + prefix).map((name) => prefix + name);

// Call `listener` when saved data may have changed: on this page, in another tab, or before the Back button.
// It gets an event only in the last two cases.
export function onChange(listener) {
  listeners.push(listener);
  addEventListener("storage", listener);
  addEventListener("pageshow", listener);
}
