// The page's side of the worker that runs analysis.py. It fails silently, because the editor works without it.
import { pythonIdle } from "./python.js";

const TIMEOUT_MS = 120_000; // for one request, which may include the download
const RESTART_DELAY_MS = 5_000;

/** @type {Worker | undefined} */
let worker;
/** @type {Promise<unknown>} */
let previous = Promise.resolve();
let isEnabled = false, failedAt = -Infinity;

/** Allow requests. A reader who never types does not pay for a second Python. */
export function enableAnalysis() {
  isEnabled = true;
}

/** @param {object} request */
function post(request) {
  const current = (worker ??= new Worker(new URL("worker.js", import.meta.url), { type: "module", name: "analysis" }));
  return new Promise((resolve) => {
    const timer = setTimeout(fail, TIMEOUT_MS);
    function fail() {
      clearTimeout(timer);
      current.onerror = current.onmessage = null;
      current.terminate();
      worker = undefined;
      failedAt = performance.now();
      resolve(null);
    }
    current.onerror = fail;
    current.onmessage = ({ data }) => {
      if (data.kind === "crashed") fail();
      if (data.kind !== "answer") return;
      clearTimeout(timer);
      resolve(JSON.parse(data.text));
    };
    current.postMessage({ name: "answer", args: [JSON.stringify(request)] });
  });
}

/**
 * Send a request after the earlier ones. Resolve to its answer, or to null if it failed or is no longer wanted.
 * @param {{query: string, [argument: string]: unknown}} request
 * @param {() => boolean} isWanted
 * @returns {Promise<any>}
 */
export async function analyze(request, isWanted) {
  if (!isEnabled) return null;
  const answer = await (previous = previous.then(async () => {
    if (!worker) await pythonIdle(); // so that loading does not compete with the first test run
    return isWanted() && performance.now() > failedAt + RESTART_DELAY_MS ? post(request) : null;
  }));
  return isWanted() ? answer : null;
}
