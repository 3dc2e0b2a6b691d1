// The Play tab: keeps a game's moves, and has Python replay them after each move or edit.
/** @import { Move, Part } from "./play_screen.js" */
/** @typedef {{tree: Part, moves: Move[], undo: number, is_over: boolean, test: string}} Screen */
import { element, link } from "../dom.js";
import { allFiles } from "../editors.js";
import { callPython, exclusively, pythonIdle, restart, setStatus, startPython } from "../python.js";
import { onChange } from "../storage.js";
import { count, lab } from "./lab.js";
import { showPane } from "./layout.js";
import { draw } from "./play_screen.js";
import { showTest } from "./saved_test.js";

const FRAME_MS = 300;
const TYPING_MS = 1_500; // without an edit, before the moves run on the new code
const GRACE_MS = 5_000; // for an unwanted replay to end, since restarting Python also takes seconds
const pane = /** @type {HTMLElement} */ (document.getElementById("play-pane"));
const stopped = Object.assign(element("p", "failed"), { role: "alert" });

/** @type {Move[]} */
let moves = [];
let undo = 0; // the number of moves that Undo keeps
let test = ""; // the source for "Save as a test"
let isRunning = false;
let latest = 0; // numbers the requests for a replay; only the latest one is shown
/** @type {Promise<void> | undefined} */
let replaying;
let graceTimer = 0;

export const isPlaying = () => document.body.dataset.pane === "play";

/** @param {boolean} runs */
function setRunning(runs) {
  isRunning = runs;
  const label = pane.querySelector(".play-run")?.firstChild;
  if (label) label.nodeValue = runs ? "Pause" : "Run";
}

/** Stop time at the frame shown. Resolve when Python is free for something else. */
export async function pause() {
  latest++;
  setRunning(false);
  pane.ariaBusy = "false";
  await replaying;
}

/** Restart Python unless the current replay ends soon. It may be in a loop that the reader has just undone. */
function abandonReplay() {
  if (replaying) graceTimer ||= setTimeout(restart, GRACE_MS, "Stopped the previous replay.");
}

/** @type {(isTyping: boolean) => Promise<Screen[]>} */
async function fetchScreens(isTyping) {
  let screens = "[]";
  const request = JSON.stringify({ lab: lab.lab, moves, runs: isRunning });
  /** @type {(kind: string, text: string) => void} */
  const onMessage = (kind, text) => {
    screens = text;
  };
  await (replaying = exclusively(async () => {
    if (await callPython("run_game", [request, allFiles(), isTyping], "Replaying your moves…", onMessage)) {
      setStatus(screens === "[]" ? "The game shows your earlier code until the new code parses." : "Ready.");
    } else if (!graceTimer) {
      pause();
      draw(lab.play, press);
      test = "";
      stopped.textContent = `The replay was stopped. The game still has your ${count(moves.length, "move")}. Edit your code, or press Undo.`;
    }
    clearTimeout(graceTimer);
    [replaying, graceTimer] = [undefined, 0];
  }));
  return JSON.parse(screens);
}

/** Replay the moves on the current code, and show the result. While time runs, show one frame after another. */
export async function replay({ isTyping = false, continues = false } = {}) {
  const request = ++latest;
  pane.ariaBusy = String(!continues);
  startPython();
  await pythonIdle();
  const screens = request === latest ? await fetchScreens(isTyping) : [];
  if (request === latest) pane.ariaBusy = "false";
  if (continues && screens.length > 1) screens.shift(); // its moment is already shown
  for (const screen of screens) {
    if (request !== latest) return;
    ({ moves, undo, test } = screen);
    stopped.textContent = "";
    draw(screen.tree, press);
    isRunning &&= !screen.is_over;
    if (isRunning) await new Promise((resolve) => setTimeout(resolve, FRAME_MS));
  }
  if (isRunning && request === latest) replay({ continues: true });
}

/** @type {(key: string, move: Move) => Promise<void>} */
async function press(key, move) {
  if (move.length) {
    undo = moves.length;
    moves = [...moves, move];
  } else if (key === "undo" || key === "reset") {
    moves = moves.slice(0, key === "undo" ? undo : 0);
    undo = Math.max(moves.length - 1, 0);
    setRunning(false);
    abandonReplay();
  } else setRunning(key === "run" && !isRunning);
  const isShown = key === "run" && !isRunning && pane.ariaBusy === "false";
  await (isShown ? pause() : replay());
  if (key === "save" && test) showTest(test);
}

function followEdits() {
  let code = JSON.stringify(allFiles()), timer = 0;
  addEventListener("panechange", () => (code = JSON.stringify(allFiles())));
  onChange(() => {
    if (!isPlaying() || code === (code = JSON.stringify(allFiles()))) return;
    pause();
    abandonReplay();
    clearTimeout(timer);
    const request = latest;
    timer = setTimeout(() => request === latest && replay({ isTyping: true }), TYPING_MS);
  });
}

export function setUpPlay() {
  const first = lab.steps.find((/** @type {{text: string}} */ { text }) => text.includes('class="play-offer"')) ?? lab.steps.at(-1);
  const step = link(first.title, `#${first.id}`);
  step.onclick = () => showPane("step"); // even if it is the current step
  pane.append(draw(lab.play, press), stopped, element("p", "play-start", "This game runs your own code, and needs at least the steps up to ", step, "."));
  followEdits();
  addEventListener("panechange", () => (isPlaying() ? replay() : pause()));
  if (isPlaying()) replay();
}
