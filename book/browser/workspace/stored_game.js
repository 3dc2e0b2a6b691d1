// The lab's game between visits. A reloaded tab keeps its own game, and a new tab gets the one that changed last.
/** @import { Game } from "../../../autograder/report/viewer/scripts/types.js" */
import { loadRecord, RESULTS, saveRecord } from "../storage.js";
import { lab } from "./lab.js";

const RECORD = `${RESULTS}game/${lab.name}`; // like a result, it must not take the room of code or versions
const TAB_KEY = new URL(`game/${lab.name}`, location.href).pathname; // the path keeps editions apart
const DELAY_MS = 1_000; // every save wakes all listeners of all tabs, and the game changes with each frame

/** @type {Game | undefined} */
let unsaved;
let timer = 0;

function gameOfTab() {
  try {
    return JSON.parse(sessionStorage.getItem(TAB_KEY) ?? "null");
  } catch {
    return undefined;
  }
}

/** Return the stored value, which may be damaged. */
export const loadGame = () => gameOfTab() ?? loadRecord(RECORD);

function save() {
  const game = unsaved;
  clearTimeout(timer);
  [unsaved, timer] = [undefined, 0];
  if (!game) return;
  saveRecord(RECORD, game);
  try {
    sessionStorage.setItem(TAB_KEY, JSON.stringify(game));
  } catch {
    // A reload then finds the record.
  }
}

/** @param {Game} game */
export function storeGame(game) {
  unsaved = game;
  timer ||= setTimeout(save, DELAY_MS);
}

addEventListener("pagehide", save);
document.addEventListener("visibilitychange", save);
