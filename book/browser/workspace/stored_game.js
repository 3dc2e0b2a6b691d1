// The lab's game between visits. A reloaded tab keeps its own game, and a new tab gets the one that changed last.
/** @import { Game } from "../../../autograder/play/stage/types.js" */
import { loadRecord, RESULTS, saveRecord } from "../storage.js";
import { lab } from "./lab.js";

const RECORD = `${RESULTS}game/${lab.name}`; // like a result, it must not take the room of code or versions
const TAB_KEY = new URL(`game/${lab.name}`, location.href).pathname; // the path keeps editions apart
const DELAY_MS = 1_000; // every save wakes all listeners of all tabs, and the game changes with each frame

/** @type {Game | undefined} */
let latest;
let saved = "", timer = 0;

function gameOfTab() {
  try {
    return JSON.parse(sessionStorage.getItem(TAB_KEY) ?? "null");
  } catch {
    return undefined;
  }
}

/** Return the stored value, which may be damaged. */
export function loadGame() {
  const game = gameOfTab() ?? loadRecord(RECORD);
  saved = JSON.stringify(game);
  return game;
}

function save() {
  clearTimeout(timer);
  timer = 0;
  if (!latest || saved === JSON.stringify(latest)) return; // an idle tab must not replace another one's game
  saved = JSON.stringify(latest);
  saveRecord(RECORD, latest);
  try {
    sessionStorage.setItem(TAB_KEY, saved);
  } catch {
    // A reload then finds the record.
  }
}

/** @param {Game} game */
export function storeGame(game) {
  latest = game;
  timer ||= setTimeout(save, DELAY_MS);
}

addEventListener("pagehide", save);
document.addEventListener("visibilitychange", save);
