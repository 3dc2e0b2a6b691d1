// The page's side of the Python worker, and the status bar at the bottom of the window.
import { button, element, link } from "./dom.js";

const SILENCE_MS = 20_000; // after this long without a message, warn of an infinite loop or a stalled download
const READY = "Ready.";

const status = element("span");
status.setAttribute("role", "status");
const loadingBar = element("progress");
loadingBar.setAttribute("aria-label", "Python download");
const stopButton = button("Stop", () => restart("Stopped. Your code is unchanged."));
const retryButton = button("Try again", retryDownloads);
const licenses = Object.assign(link("Licenses", new URL("LICENSES.txt", import.meta.url)), { target: "_blank" });
export const statusBar = element("section", "live-state", loadingBar, status, retryButton, stopButton, licenses);
statusBar.setAttribute("aria-label", "Python");
statusBar.hidden = loadingBar.hidden = retryButton.hidden = stopButton.hidden = true;
document.body.append(statusBar);

const failures = new Map(); // the reason and the retry of each failed download, by its subject
let activity = "";

// Show what Python is doing. A failed download stays in view beside that.
export function setStatus(text) {
  activity = text;
  const subjects = new Intl.ListFormat("en").format(failures.keys()), [first] = failures.values();
  const failure = first && `${subjects[0].toUpperCase()}${subjects.slice(1)} could not be loaded (${first.reason}).`;
  const shown = [failure && text === READY ? "" : text, failure].filter(Boolean).join(" ");
  statusBar.hidden = !shown;
  retryButton.hidden = !failure;
  if (status.textContent !== shown) status.textContent = shown; // or a screen reader repeats it
}

// Report that the download of a subject such as "the editor" has failed, and offer to call `retry`.
export function reportFailure(subject, reason, retry) {
  failures.set(subject, { reason, retry });
  setStatus(activity);
}

export const clearFailure = (subject) => failures.delete(subject) && setStatus(activity);

function retryDownloads() {
  for (const [subject, { retry }] of [...failures]) {
    clearFailure(subject);
    retry();
  }
}

let worker, ready, request, silenceTimer, busy;
let idleStatus = READY;
const restartListeners = [], idleWaiters = [];

// Call `listener` when Python is restarted and so loses its variables.
export const onRestart = (listener) => restartListeners.push(listener);

function notifyIfIdle() {
  if (ready && !busy) for (const resolve of idleWaiters.splice(0)) resolve();
}

// Resolve when Python has loaded and is not running anything.
export const pythonIdle = () => new Promise((resolve) => {
  idleWaiters.push(resolve);
  notifyIfIdle();
});

// Start to download Python, unless that has already happened.
export function startPython(text = "Loading Python…") {
  if (worker) return;
  ready = loadingBar.hidden = false;
  clearFailure("Python");
  setStatus(text);
  worker = new Worker(new URL("worker.js", import.meta.url), { type: "module" });
  showDownload(0);
  worker.onerror = (event) => (ready ? crashed : unavailable)(event.message ?? "a script is missing");
  worker.onmessage = ({ data }) => {
    if (data.kind === "loading") showDownload(data.fraction);
    else if (data.kind === "unavailable") unavailable(data.text);
    else if (data.kind === "ready") {
      showDownload(1);
      loadingBar.hidden = ready = true;
      if (request) resetSilenceTimer();
      else setStatus(idleStatus);
      notifyIfIdle();
    } else if (data.kind === "crashed") crashed(data.text);
    else if (data.kind === "ended") finish(data.ok);
    else if (request) {
      request.onMessage(data.kind, data.text);
      resetSilenceTimer();
    }
  };
}

// Show the progress of the download. One that stalls may still go on, so the reader decides whether to start it again.
function showDownload(fraction) {
  loadingBar.value = fraction;
  clearFailure("Python");
  clearTimeout(silenceTimer);
  if (fraction < 1) silenceTimer = setTimeout(reportFailure, SILENCE_MS, "Python", "the download has stalled", downloadAgain);
}

function downloadAgain() {
  terminate();
  startPython();
}

function resetSilenceTimer() {
  const { text } = request;
  clearTimeout(silenceTimer);
  setStatus(text);
  silenceTimer = setTimeout(() => setStatus(`${text} This is taking a while. Is there an infinite loop?`), SILENCE_MS);
}

function terminate() {
  worker.onmessage = worker.onerror = null;
  worker.terminate();
  worker = undefined;
  for (const listener of restartListeners) listener();
  finish(false);
}

export function restart(reason) {
  terminate();
  idleStatus = reason;
  startPython(`${reason} Restarting Python…`);
}

// An immediate restart would fail in the same way, forever.
function unavailable(reason) {
  terminate();
  ready = false;
  loadingBar.hidden = true;
  idleStatus = READY;
  setStatus("");
  reportFailure("Python", reason, startPython);
}

function crashed(error) {
  if (/recursion|call stack|stack size/i.test(error)) error = "the call stack overflowed";
  else if (/memory|allocation|array buffer/i.test(error)) error = "the program ran out of memory";
  restart(`Python crashed: ${error}. Your code is unchanged.`);
}

function finish(ok) {
  const finished = request;
  request = undefined;
  clearTimeout(silenceTimer);
  if (document.activeElement === stopButton) finished?.focused.focus({ preventScroll: true });
  stopButton.hidden = true;
  finished?.resolve(ok);
}

// Call a function of runner.py and pass its messages to `onMessage`. Resolve to whether it succeeded.
export function callPython(name, args, text, onMessage) {
  return new Promise((resolve) => {
    startPython();
    request = { onMessage, resolve, text, focused: document.activeElement };
    stopButton.hidden = false;
    if (ready) resetSilenceTimer();
    worker.postMessage({ name, args });
  });
}

// Run `action` unless another one is running. The buttons are not disabled, since they would lose the focus.
export async function exclusively(action) {
  if (busy) return setStatus("Python is busy. Wait for it to finish, or press Stop.");
  busy = true;
  document.body.classList.add("live-busy");
  try {
    await action();
  } finally {
    busy = false;
    document.body.classList.remove("live-busy");
    notifyIfIdle();
  }
}

export function runButton(label, action) {
  const node = button(label, () => exclusively(action));
  node.classList.add("live-run");
  return node;
}
