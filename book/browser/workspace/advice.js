// Remarks that appear even if the tests pass: the last run's advice, and rules that broke in tests of other rules.
/** @import { Result } from "./problems.js" */
import { element } from "../dom.js";
import { withCodeAndLinks } from "./details.js";

const box = /** @type {HTMLElement} */ (document.getElementById("advice"));
/** @type {Set<string>} */
const advice = new Set();

export const addAdvice = (/** @type {string} */ text) => advice.add(text);
export const clearAdvice = () => advice.clear();

/**
 * Show each remark, unless the selected failure or the list of problems already has it.
 * @param {Result | undefined} selected
 * @param {Result[]} results
 */
export function showAdvice(selected, results) {
  const visible = selected?.problem?.stub ? "" : `${selected?.observed} ${selected?.problem?.warning}`;
  const findings = new Map(results.flatMap((result) => Object.entries(result.findings ?? {})));
  for (const { problem } of results) findings.delete(problem?.rule?.key ?? "");
  const texts = [...[...advice].filter((text) => !visible.includes(text)), ...[...findings.values()].map((text) => `Also broken: rule ${text}`)];
  if (box.textContent === texts.join("").replaceAll("`", "")) return; // an unchanged link keeps the focus
  box.replaceChildren(...texts.map((text) => element("p", "", ...withCodeAndLinks(text))));
}
