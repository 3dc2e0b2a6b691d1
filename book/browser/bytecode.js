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

/**
 * Make one request to the store. Resolve to its result, or to undefined if it fails.
 * @param {IDBTransactionMode} mode
 * @param {(store: IDBObjectStore) => IDBRequest} makeRequest
 * @returns {Promise<unknown>}
 */
async function access(mode, makeRequest) {
  let database;
  try {
    const opening = indexedDB.open("python-bytecode");
    opening.onupgradeneeded = () => opening.result.createObjectStore(STORE);
    database = await resultOf(opening);
    const transaction = database.transaction(STORE, mode);
    const request = makeRequest(transaction.objectStore(STORE));
    transaction.commit(); // now, because Python may soon keep this thread busy, and other tabs would wait
    return await resultOf(request);
  } catch {
    return undefined;
  } finally {
    database?.close();
  }
}

const saved = access("readonly", (store) => store.get(key));

/** Return the cache of an earlier visit, which is empty if there is none. */
export async function loadBytecode() {
  const bytes = await Promise.race([saved, new Promise((resolve) => setTimeout(resolve, PATIENCE_MS))]);
  return bytes instanceof Uint8Array ? bytes : new Uint8Array();
}

/** @param {Uint8Array} bytes */
export const saveBytecode = (bytes) => access("readwrite", (store) => store.put(bytes, key));
