// The game's questions to Python, which the game shares with the tests and the demos.
/** @import { Question } from "../../../autograder/report/viewer/scripts/types.js" */
import { callPython, exclusively, pythonIdle, restart, setStatus, startPython } from "../python.js";
import { lab } from "./lab.js";

/** @typedef {Record<string, string>} Files */

const GRACE_MS = 5_000; // for an unwanted replay to end, since restarting Python also takes seconds
const STOPPED = "The replay was stopped.";
/** @type {Promise<void> | undefined} The call that Python is running for the game. */
let running;
let graceTimer = 0;
/** @type {((error: Error) => void) | undefined} */
let stopWaiting;

/**
 * Call a function of runner.py as soon as Python is free. Resolve to its answer, or reject if it is stopped.
 * @type {(name: string, args: unknown[]) => Promise<any>}
 */
async function call(name, args) {
  let answer = "", hasRun = false;
  /** @type {(kind: string, text: string) => string} */
  const onMessage = (kind, text) => (answer = text);
  const run = async () => {
    hasRun = true;
    if (await callPython(name, args, "Replaying your moves…", onMessage)) setStatus("Ready.");
  };
  startPython();
  while (!hasRun) { // another caller may have waited too
    await new Promise((resolve, reject) => {
      stopWaiting = reject;
      pythonIdle().then(resolve);
    });
    const attempt = exclusively(run);
    if (hasRun) await (running = attempt);
  }
  clearTimeout(graceTimer);
  [running, graceTimer] = [undefined, 0];
  if (!answer) throw new Error(STOPPED);
  return JSON.parse(answer);
}

/** @type {(question: Question, files: Files) => Promise<any>} */
export const ask = (question, files) => call("run_game", [JSON.stringify(question), files]);

/** @type {(files: Files) => Promise<boolean>} */
export const parses = (files) => call("check_syntax", [lab.lab, files]).catch(() => false);

export function stopReplay() {
  if (running) restart("Stopped. Your code is unchanged.");
  else stopWaiting?.(new Error(STOPPED));
}

/** Restart Python unless the current replay ends soon. It may be in a loop that the reader has just removed. */
export function abandonReplay() {
  if (running) graceTimer ||= setTimeout(restart, GRACE_MS, "Stopped the previous replay.");
}

export async function replayEnded() {
  while (running) await running;
}
