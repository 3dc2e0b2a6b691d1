// The page's side of the worker that runs analysis.py. Only a failed download is reported, because the editor works without it.
import { clearFailure, pythonIdle, reportFailure } from "./python.js";

const TIMEOUT_MS = 120_000; // for one request, which may include the download
const RESTART_DELAY_MS = 5_000;
const SUBJECT = "code completion";

/** @type {Worker | undefined} */
let worker;
/** @type {Promise<unknown>} */
let previous = Promise.resolve();
let isEnabled = false, failedAt = -Infinity;

/** Allow requests. A reader who never types does not pay for a second Python. */
export function enableAnalysis() {
  isEnabled = true;
}

/** @typedef {{query: string, [argument: string]: unknown}} Request */

/** @param {Request} request */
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
    function unavailable(/** @type {string} */ reason) {
      fail();
      reportFailure(SUBJECT, reason, () => {
        failedAt = -Infinity;
        analyze(request, () => true);
      });
    }
    current.onerror = ({ message }) => unavailable(message ?? "a script is missing");
    current.onmessage = ({ data }) => {
      if (data.kind === "ready") clearFailure(SUBJECT);
      if (data.kind === "unavailable") unavailable(data.text);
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
 * @param {Request} request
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
