// The Play tab: the host of the stage's player, which replays the game after each edit.
/** @import { GameFile, Host } from "../../../autograder/report/viewer/scripts/types.js" */
import { element } from "../dom.js";
import { allFiles } from "../editors.js";
import { clearFailure, pythonIdle, reportFailure, setStatus, startPython } from "../python.js";
import { loadFile, onChange } from "../storage.js";
import { withLinks } from "./details.js";
import { goToLine, resolveFile } from "./files.js";
import { lab } from "./lab.js";
import { setAddress, showPane } from "./layout.js";
import { abandonReplay, ask, parses, replayEnded, stopReplay } from "./replays.js";
import { download, showTest } from "./saved_test.js";
import { Player } from "./stage.js";
import { loadGame, storeGame } from "./stored_game.js";

const TYPING_MS = 1_500; // without an edit, before the moves run on the new code
const pane = /** @type {HTMLElement} */ (document.getElementById("play-pane"));
const waiting = element("p", "play-waiting", "Your game starts as soon as Python is ready.");

/** @type {Player | undefined} */
let loaded;
/** @type {Record<string, string> | undefined} The code on the stage. Moves run on it until newer code replaces it. */
let files;
/** The replay that is waiting for Python or for the reader to stop typing. At most one may wait. */
let request = new AbortController();

export const isPlaying = () => document.body.dataset.pane === "play";
export const isStub = () => lab.labFiles.every((/** @type {string} */ file) => loadFile(file) === undefined);

/** @param {string} goal */
async function fetchRecording(goal) {
  const { recordings } = lab.play;
  if (!Object.hasOwn(recordings, goal)) return undefined;
  clearFailure("the recording");
  try {
    return await (await fetch(recordings[goal])).json();
  } catch {
    reportFailure("the recording", "incomplete download", () => replay());
    return undefined; // the player then shows the reader's own run
  }
}

/** @type {(file: GameFile, kind: "test" | "page") => Promise<string>} */
async function deliver(file, kind) {
  if (kind === "test") showTest(file);
  else download(file, "text/html");
  return kind === "test" ? "" : `Downloaded ${file.name}. It plays offline and has none of your code, so you may post it.`;
}

/** @param {HTMLElement} report */
function addLinks(report) {
  const nodes = [report, ...report.querySelectorAll(":not(button)")].flatMap((each) => [...each.childNodes]);
  for (const text of nodes) if (text instanceof Text) text.replaceWith(...withLinks(text.data));
}

/** @returns {Host} */
function createHost() {
  const first = lab.steps.find((/** @type {{text: string}} */ { text }) => text.includes('class="play-offer"')) ?? lab.steps.at(-1);
  return {
    lab: lab.lab,
    ask: (question) => ask(question, files ?? allFiles()),
    stop: stopReplay,
    deliver,
    store: storeGame,
    isStub,
    example: fetchRecording,
    howToStart: `To play on your own code, work up to “${first.title}”.`,
    addLinks,
    onChoose: (goal) => setAddress({ play: goal }),
    openLine: (path, line) => resolveFile(path) && goToLine(resolveFile(path), line),
  };
}

// The stored game is read as late as possible, because another tab may still change it.
const loadPlayer = () => (loaded ??= new Player(pane, createHost(), loadGame()));

/** Cancel the replay that is waiting, and return the signal for the next one. */
function newRequest() {
  request.abort();
  request = new AbortController();
  return request.signal;
}

async function pause() {
  newRequest();
  await loaded?.pause();
}

/** Stop time, and a replay that does not end. Resolve when Python is free for something else. */
export async function interruptGame() {
  abandonReplay();
  await pause();
  await replayEnded();
}

/** Resolve when Python is free. Meanwhile, the player would blame the wait on the reader's code. */
async function waitForPython() {
  pane.ariaBusy = "true";
  if (!files) pane.prepend(waiting);
  startPython();
  await pythonIdle();
}

/**
 * Replay the moves on the current code. While the reader `isTyping`, wait for code that parses. A game that
 * `startsOver` runs from its beginning, with the lab's first challenge or its example if it has no moves.
 */
export async function replay({ isTyping = false, startsOver = false } = {}) {
  const signal = newRequest();
  const player = loadPlayer();
  // A stub needs no Python, but still waits for a moment, so that of two requests in a row only the second runs.
  await (isStub() ? Promise.resolve() : waitForPython());
  if (signal.aborted) return;
  const code = allFiles();
  const isUsable = !isTyping || isStub() || await parses(code);
  if (signal.aborted) return;
  pane.ariaBusy = "false";
  if (!isUsable) return setStatus("The game shows your earlier code until the new code parses.");
  waiting.remove();
  files = code;
  if (!startsOver) return player.refresh();
  // A challenge finds its own moves, whereas Raft's example assumes our solution's leaders.
  const [challenge = ""] = Object.keys(lab.play.recordings).filter(Boolean);
  await player.startOver(lab.play.example, challenge);
  if (!signal.aborted) player.run();
}

function followEdits() {
  let code = JSON.stringify(allFiles());
  onChange(() => {
    const edited = JSON.stringify(allFiles());
    if (edited === code) return;
    code = edited;
    interruptGame();
    const signal = newRequest();
    setTimeout(() => {
      if (!signal.aborted && isPlaying()) replay({ isTyping: true });
    }, TYPING_MS);
  });
}

/** Show the Play tab, and in it the challenge `goal` if there is one. */
export async function openGame({ goal = "", startsOver = false } = {}) {
  if (goal) loadPlayer().choose(goal);
  showPane("play");
  setAddress({ play: goal });
  await replay({ startsOver });
  // The stage's keys then work at once, unless the reader has gone elsewhere meanwhile.
  const stage = /** @type {HTMLElement?} */ (pane.querySelector(".play-night"));
  if (document.activeElement?.matches("body, #pane-tabs *")) stage?.focus({ preventScroll: true });
}

export function setUpPlay() {
  followEdits();
  addEventListener("panechange", () => (isPlaying() ? replay() : pause()));
}
