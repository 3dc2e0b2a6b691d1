// This edition's share of localStorage, which all sites of an origin have in common.
//
// An edition puts its path before each key. Released pages did not, and their work may belong to any
// edition, so each one reads a plain key until it has written its own. The edition at the origin's
// root keeps the plain keys. When it first changes one, it sets the value aside for the others.
const PATH = new URL("../../", import.meta.url).pathname;
const IS_ROOT = PATH === "/";
const SET_ASIDE = "shared:";
const PREFIXES = IS_ROOT ? [""] : [`${PATH}:`, SET_ASIDE, ""]; // in the order of lookup
const ABSENT = "\0"; // hides the value under a later prefix

/** @param {string} key */
export function getItem(key) {
  const text = PREFIXES.map((prefix) => localStorage.getItem(prefix + key)).find((each) => each !== null);
  return text === ABSENT ? undefined : text;
}

/** @type {(place: string, text: string | null) => void} */
const put = (place, text) => (text === null ? localStorage.removeItem(place) : localStorage.setItem(place, text));

/**
 * Save a value, or remove it if `text` is undefined. If the storage is full or denied, throw and change nothing.
 * @param {string} key
 * @param {string | undefined} text
 */
export function setItem(key, text) {
  const own = PREFIXES[0] + key, aside = SET_ASIDE + key, before = localStorage.getItem(own);
  const shared = localStorage.getItem(aside) ?? localStorage.getItem(key) ?? ABSENT;
  if (!IS_ROOT) return put(own, text ?? (shared === ABSENT ? null : ABSENT));
  put(own, text ?? null);
  try {
    put(aside, text === undefined && shared === ABSENT ? null : shared);
  } catch (error) {
    put(own, before);
    throw error;
  }
}

/**
 * Return the keys that begin with `start` and have a value.
 * @param {string} start
 */
export function keysUnder(start) {
  const places = Object.keys(localStorage);
  const keys = PREFIXES.flatMap((prefix) =>
    places.filter((place) => place.startsWith(prefix + start)).map((place) => place.slice(prefix.length)));
  return [...new Set(keys)].filter((key) => getItem(key) !== undefined);
}

/**
 * Return the full keys of all editions that have `start` after their prefix, sorted without that prefix.
 * @param {string} start
 */
export function placesUnder(start) {
  const keyOf = (/** @type {string} */ place) => place.slice(place.indexOf(start));
  const places = Object.keys(localStorage).filter((place) => `:${place}`.includes(`:${start}`));
  return places.sort((a, b) => keyOf(a).localeCompare(keyOf(b)));
}
