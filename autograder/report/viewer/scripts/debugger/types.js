// The data that the debugger reads. code.py and code_messages.py describe the fields, and the encoding of a link.

/** @typedef {{name: string, lines: string[], functions: [number, number][], changed: number[]}} SourceFile */
/**
 * @typedef {object} Code
 * @property {(string | null)[]} texts
 * @property {SourceFile[]} files
 * @property {[number, number, number, number, boolean, number[]][]} steps
 * @property {[number, number, number, number, number, number, boolean][]} calls
 * @property {[number, number, number, number, number, boolean, number, number[]][]} visits
 * @property {number[][]} fields
 * @property {Record<string, string>} processes
 * @property {Record<number, [string, string, string, string, number, number, number, number | null, number, string]>} messages
 * @property {[number, string][]} openings
 * @property {string} since
 * @property {number} begin
 * @property {string} notice
 */

/** @typedef {{index: number, node: string, begin: number, end: number, kind: number, hasCode: boolean, received: number[], visits: Visit[], isEvent: boolean}} Step */
/** @typedef {{file: SourceFile, name: string, first: number, last: number, owner: string, cause: number, isNested: boolean, visits: Visit[]}} Call */
/** @typedef {{role: number, name: string, text: string | null, link: number, old: string | null}} Value */
/**
 * @typedef {{index: number, step: Step, call: Call | undefined, first: number, last: number, ending: number, resumes: boolean,
 *   result: string, values: Value[]}} Visit A statement or, without a call, the beginning of a step.
 */
/**
 * @typedef {{number: number, src: string, dest: string, type: string, body: string, sent: number, sender: number, request: number,
 *   ended: number | null, handler: number, loss: string}} Message
 */
/** @typedef {{step: number, text: string | null, kind: number, link: number}} Version */
/** @typedef {{name: string, path: string, children: Field[], versions: Version[]}} Field */

/** @typedef {{time: number, node?: string, message?: number, isSend?: boolean}} Moment */
/**
 * @typedef {object} DebuggerHost The viewer around the debugger.
 * @property {(moment: {time: number, node: string, message: number}) => void} seek
 * @property {(file: string, line: number) => void} [openLine] Present if there is an editor beside the viewer.
 */
/**
 * @typedef {object} Navigation
 * @property {(link: number, words: string) => void} toOrigin Follow a link backward, and add it to the trail.
 * @property {(message: Message) => void} toFate Go to the handling of a message, or to its loss.
 */

export {};
