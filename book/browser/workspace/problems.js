// One line for each problem of the current step. Python supplies the texts and sort keys.
import { button, element, note } from "../dom.js";
import { stampChecker } from "../stamps.js";
import { count, lab } from "./lab.js";

/**
 * @typedef {object} Problem Released pages saved only some of these fields.
 * @property {string} title
 * @property {number[]} preference
 * @property {string} [message]
 * @property {string} [warning]
 * @property {string} [code]
 * @property {string} [stub]
 * @property {{ key: string }} [rule]
 */
/**
 * @typedef {object} Result
 * @property {string} name
 * @property {string} verdict
 * @property {unknown} code The stamp.
 * @property {string} [observed]
 * @property {boolean} [premature] See `is_premature` in `autograder/grading/progress/stages.py`.
 * @property {Problem} [problem]
 * @property {{ diff: string[] } | null} [edit] See `describe_edit` in `edits.py`.
 * @property {string[]} [breaks]
 * @property {number | null} [cap] The highest percentage of the lab's points that a program gets if it `breaks` a guarantee.
 * @property {Record<string, string>} [findings]
 */

const MOST_GUARANTEES = 2;
const UNRECORDED = [2]; // sorts after every preference
const list = /** @type {HTMLElement} */ (document.getElementById("problems"));
/** @type {Map<HTMLElement, Result[]>} */
let rows = new Map();

/** @type {(a: number[], b: number[]) => number} */
const compare = (a, b) => a.map((value, index) => value - b[index]).find(Boolean) ?? 0;

/** @param {Result} result */
function titleOf({ problem, verdict, premature }) {
  if (premature) return "Not finished yet";
  if (!problem) return verdict === "FAIL" ? "Earlier failures" : "Undecided";
  return problem.stub ? "Not written yet" : problem.title;
}

/**
 * Group failures as `autograder.report.summary.group_failures` does. They come from several runs, so old ones go last.
 * A test that an edit has broken goes first, and one that needs unwritten code goes after the others.
 * @param {Result[]} failures
 */
export function groupFailures(failures) {
  const isCurrent = stampChecker(lab);
  const key = (/** @type {Result} */ { code, edit, problem, premature }) =>
    [Number(!isCurrent(code)), Number(!edit?.diff?.length), Number(Boolean(premature || problem?.stub)), ...(problem?.preference ?? UNRECORDED), Number(!problem?.code)];
  const sorted = [...failures].sort((a, b) => compare(key(a), key(b)));
  return [...new Set(sorted.map(titleOf))].map((title) => sorted.filter((each) => titleOf(each) === title));
}

/**
 * @param {Result[][]} groups
 * @param {(name: string) => void} select
 */
export function showProblems(groups, select) {
  const focused = [...rows].find(([row]) => row === document.activeElement)?.[1][0].name;
  rows = new Map(groups.map((group) => {
    const [first] = group, title = `${first.verdict === "FAIL" ? "✗" : "?"} ${titleOf(first)}${lab.tests[first.name].optional ? " (optional)" : ""}`;
    const row = Object.assign(button(element("b", "", title), () => select(first.name)), { className: "" });
    row.append(" ", note(first.problem?.stub || first.problem?.message || first.observed || ""));
    return [row, group];
  }));
  list.replaceChildren(...[...rows.keys()].map((row) => element("li", "", row)));
  for (const [row, group] of rows) if (group.some(({ name }) => name === focused)) row.focus();
}

/**
 * Highlight the problem of the selected test, and mark the problems of older code.
 * @param {string} selected
 */
export function markProblem(selected) {
  const isCurrent = stampChecker(lab);
  for (const [row, group] of rows) {
    row.setAttribute("aria-current", String(group.some(({ name }) => name === selected)));
    row.classList.toggle("old", !isCurrent(group[0].code));
  }
}

/**
 * Return the text that follows a score, such as "; breaks mutual exclusion, which caps the lab at 80%", or "".
 * @param {Result[]} results
 */
export function describeBroken(results) {
  const names = [...new Set(results.flatMap(({ breaks }) => breaks ?? []))], more = names.splice(MOST_GUARANTEES).length;
  if (!names.length) return "";
  const broken = more ? `${names.join(", ")} and ${count(more, "more guarantee")}` : names.join(" and ");
  const cap = results.map((result) => result.cap).find(Number.isFinite);
  return `; breaks ${broken}${cap === undefined ? "" : `, which caps the lab at ${cap}%`}`;
}
