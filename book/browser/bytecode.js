// Keeps the cache of bytecode.py in IndexedDB. If storage is denied or full, Python only starts more slowly.
const STORE = "bytecode";
const PATIENCE_MS = 1000; // a database can also fail by never answering
// Each edition on an origin has its own entries, one for each kind of worker.
const key = [import.meta.url, self.name];

/**
 * @template T
 * @param {IDBRequest<T>} request
 * @returns {Promise<T>}
 */
const resultOf = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

/** @type {IDBDatabase | undefined} */
let database;

async function read() {
  const opening = indexedDB.open("python-bytecode");
  opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
  database = await resultOf(opening);
  database.onversionchange = () => database?.close();
  return resultOf(database.transaction(STORE).objectStore(STORE).get(key));
}

const saved = read().catch(() => undefined);

/** Return the cache of an earlier visit, which is empty if there is none. */
export async function loadBytecode() {
  const bytes = await Promise.race([saved, new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
  return bytes instanceof Uint8Array ? bytes : new Uint8Array();
}

/**
 * Save the cache without waiting for any event, because Python may keep this thread busy until it is stopped.
 * @param {Uint8Array} bytes
 */
export function saveBytecode(bytes) {
  try {
    const transaction = database?.transaction(STORE, "readwrite");
    transaction?.objectStore(STORE).put(bytes, key);
    transaction?.commit();
  } catch {
    // The browser has closed the database.
  }
}
