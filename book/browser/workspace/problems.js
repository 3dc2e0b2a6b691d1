// The last run's total and rules, and the grouping of failed tests. Python supplies all texts and sort keys.
import { element, note } from "../dom.js";

/** @typedef {{ total: string, counts: string, rules: Record<string, string> }} Overview */
/** @typedef {{ title: string, gravity: number[], preference: number[] }} Problem */

const box = /** @type {HTMLElement} */ (document.getElementById("overview"));
/** @type {Problem} */
const UNRECORDED = { title: "Earlier failures", gravity: [2], preference: [2] };

/** @type {(a: number[], b: number[]) => number} */
const compare = (a, b) => a.map((value, index) => value - b[index]).find(Boolean) ?? 0;

/**
 * Group failed tests as `autograder.report.summary.group_failures` does, because they come from several runs.
 * @param {string[]} names
 * @param {(name: string) => Problem | undefined} problemOf
 * @returns {{ title: string, tests: string[] }[]}
 */
export function groupFailures(names, problemOf) {
  if (!names.some(problemOf)) return [];
  const problem = (/** @type {string} */ name) => problemOf(name) ?? UNRECORDED;
  const preferred = [...names].sort((a, b) => compare(problem(a).preference, problem(b).preference));
  return [...new Set(names.map((name) => problem(name).title))]
    .map((title) => ({ title, tests: preferred.filter((name) => problem(name).title === title) }))
    .sort((a, b) => compare(problem(a.tests[0]).gravity, problem(b.tests[0]).gravity));
}

/** @param {Overview} [overview] */
export function showOverview(overview) {
  box.hidden = !overview;
  if (!overview) return;
  const rules = Object.entries(overview.rules).map(([status, text]) => element("p", "", element("b", "", `${status}: `), text));
  box.replaceChildren(element("summary", "", element("b", "", `Last run: ${overview.total}. `), note(overview.counts)), ...rules);
}
