// A game's list of moves, and how a new move continues from any moment.
/** @import { Reel } from "../../report/viewer/scripts/reel.js" */
/** @import { Flight, Game, Move, Recording } from "../../report/viewer/scripts/types.js" */
import { isUnderway } from "../../report/viewer/scripts/reel.js";

/** @type {(seed?: number, options?: Game["options"]) => Game} */
export const newGame = (seed = 1, options = {}) => ({ seed, options, moves: [], time: 0, horizon: 0 });

/**
 * Return whether a stored value has the shape of a game. Python checks the moves themselves.
 * @type {(value: any) => value is Game}
 */
export const isGame = (value) => Number.isSafeInteger(value?.seed) && value.options?.constructor === Object
  && Array.isArray(value.moves) && value.moves.every(Array.isArray) && [value.time, value.horizon].every(Number.isFinite)
  && Array.isArray(value.reached ?? []);

/**
 * Return the moves that lead exactly to a moment: those that had begun by then, and a wait for the remaining time.
 * @type {(recording: Recording, time: number) => Move[]}
 */
export function movesUntil({ moves, marks, begin }, time) {
  const last = marks.findLastIndex((mark) => mark.text && mark.begin <= time), wait = Math.round(time) - (marks[last]?.end ?? begin);
  return [...moves.slice(0, last + 1), ...(wait > 0 ? [["wait", wait / 1e6]] : [])];
}

/** @type {(move: Move) => boolean} */
const isAction = ([name]) => name !== "wait" && name !== "next_message";

/** @type {(moves: Move[]) => number} */
export const countMoves = (moves) => moves.filter(isAction).length;

/** @type {(moves: Move[]) => Move[]} */
export const withoutLastMove = (moves) => moves.slice(0, Math.max(0, moves.findLastIndex(isAction)));

/**
 * Return the move that drops, holds or releases a message. It names the type and the ends on the stage, which survive an edit of the code.
 * @type {(verb: string, flight: Flight, reel: Reel, time: number) => Move}
 */
export function messageMove(verb, { number, src, dest, type }, reel, time) {
  const older = reel.flightsAt(time, 0).filter((each) => (
    each.number < number && each.src === src && each.dest === dest && each.type === type && isUnderway(each, time)
  ));
  return [`${verb}_message`, reel.nameOf(src), reel.nameOf(dest), type, ...(older.length ? [older.length] : [])];
}
