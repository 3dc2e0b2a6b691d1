// The data that the viewer reads. recording.py, picture.py and details.py describe the fields. Times are in microseconds.

/** @typedef {(string | number | null)[]} Move */
/** @typedef {Record<string, number | boolean>} Options */
/** @template T @typedef {[number, T | null][]} Track */
/** @typedef {{text: string, look?: string, note?: string, column?: number, span?: number, title?: string}} Chip */
/** @typedef {{name: string, default: string}} Field */
/** @typedef {{label: string, move: string, enabled?: boolean, fields?: Field[], takes_id?: boolean}} Button */
/**
 * @typedef {{id: string, status: string, place: {x: number, y: number, side: string}, chips?: Chip[], buttons?: Button[],
 *   look?: string, note?: string, address?: string, links?: string[], cut?: string[]}} Actor
 */
/** @typedef {{table: string, label: string, chips?: Chip[], look?: string, first?: number, kept?: number}} Row */
/** @typedef {{text: string, description: string, kind?: string}} Label */
/** @typedef {{begin: number, end: number, text: string}} Mark */
/** @typedef {{id: string, title: string, text: string, hint: string, options: Options, can_show: boolean, reached: number | null}} Goal */
/** @typedef {{name: string, choices: [number | boolean, string][]}} Option */
/**
 * @typedef {object} Recording
 * @property {string} lab
 * @property {string} title
 * @property {number} seed
 * @property {Options} options
 * @property {Move[]} moves
 * @property {string} notice
 * @property {Option[]} offered
 * @property {string} legend
 * @property {{idle: number, routine: number}} pace
 * @property {number} height
 * @property {number} latency
 * @property {number} begin
 * @property {number} end
 * @property {Mark[]} marks
 * @property {Track<Actor>[]} actors
 * @property {Track<Row>[]} rows
 * @property {Label[]} labels
 * @property {[string, string, string, number, number, number | null, boolean, boolean, number[], number][]} flights
 * @property {[number, string, string][]} narration
 * @property {[number, string, string][]} prints
 * @property {Goal[]} goals
 * @property {{kind: string, headline: string, report: string} | null} stop
 * @property {Details | null} [details]
 */
/**
 * @typedef {{number: number, src: string, dest: string, type: string, label: Label, sent: number, ended: number | null,
 *   duration: number, isLost: boolean, isRoutine: boolean, holds: number[]}} Flight
 */
/**
 * @typedef {object} Cursor
 * @property {number} time
 * @property {string} [node] The address of the selected node.
 * @property {number} [message] The number of a message in the trace, or -1.
 * @property {boolean} [isSend] Whether the event is that message's sending rather than its handling.
 */
/**
 * @typedef {object} Drawing See diagram_data.py.
 * @property {string} title
 * @property {{id: string, name: string}[]} lanes
 * @property {[number, number, number, number, string, string, string, string, string, string, [number, string][]?, number?][]} rows
 * @property {[number, number, number, string, string, string][]} spans
 * @property {number[]} open
 * @property {string[]} folds
 * @property {{name: string, lanes: number[], cells: unknown[]}} [board]
 * @property {{lane: number, label: string, versions: [number, string][]}[]} [fields]
 */
/**
 * @typedef {{columns: string[], groups: Record<string, string>, notice: string, delay: number[], node: string[], column: number[],
 *   kind: string[], text: string[], message: number[]}} LogTable See table.py.
 */
/** @typedef {{drawing: Drawing, legend: string, log: LogTable | null, code: any, violation: Cursor | null}} Details */
/** @typedef {(file: string, line: number) => void} OpenLine Show a line in the editor beside the viewer. */
/** @typedef {{name: string, text: string}} GameFile */

/**
 * @typedef {object} Game Everything that a front end stores.
 * @property {number} seed
 * @property {Options} options
 * @property {Move[]} moves
 * @property {number} time The moment on the stage.
 * @property {number} horizon The latest moment that the player has seen, where the timeline ends.
 * @property {string[]} [reached] The goals that were reached with earlier moves, since the last Reset.
 */
/**
 * @typedef {{lab: string, seed: number, options: Options, moves: Move[], until: number,
 *   wants: "recording" | "demonstration" | "details" | "test" | "page", subject: string}} Question A `Question` of replay.py.
 */
/**
 * @typedef {object} Host The front end around a playable stage.
 * @property {string} lab
 * @property {(question: Question) => Promise<any>} ask Resolve to the result of `answer` in replay.py, or reject with an
 *   `Error` for the player to read. The stage asks one question at a time.
 * @property {() => void} stop Make the current `ask` reject.
 * @property {(file: GameFile, kind: "test" | "page") => Promise<string>} deliver Give a file to the player, and resolve to a notice.
 * @property {(game: Game) => void} store Keep the game for the next visit.
 * @property {() => boolean} isStub Return whether the lab's files are untouched, so that Python need not run.
 * @property {(goal: string) => Promise<Recording | undefined>} example Resolve to a recording of our solution. "" is no goal.
 * @property {string} [howToStart] The steps that the game needs, in a sentence for a student who sees that recording.
 * @property {(element: HTMLElement) => void} [addLinks] Turn the locations in a failure's report into links.
 * @property {(goal: string) => void} [onChoose] Note the goal that is now chosen.
 * @property {OpenLine} [openLine]
 */

export {};
