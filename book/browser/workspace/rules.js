// The handout's rules and their clauses, as a step quotes them.
import { element } from "../dom.js";
import { handout } from "./lab.js";

const ruleWithId = (/** @type {string} */ id) => /** @type {HTMLElement} */ (handout.getElementById(id));

// The book's pages have typographic quotes and dashes, whereas the handout has plain ones.
const wordsOf = (/** @type {string | null | undefined} */ text) => text?.match(/\w+/g)?.join(" ");

/**
 * Return the list item of the clause with this title, if the rule has one.
 * @param {Element} rule
 * @param {string} [title]
 */
export const clauseIn = (rule, title) =>
  title ? [...rule.querySelectorAll("ul > li")].find((item) => wordsOf(item.querySelector("strong")?.textContent) === wordsOf(title)) : undefined;

/**
 * Return a name such as "Rule 6: Persistence", or with a clause "Rule 6: Persistence (Full disk)".
 * @param {string} id
 * @param {string} [clause]
 */
export function ruleLabel(id, clause) {
  const rule = ruleWithId(id);
  return `${rule.dataset.label}${clauseIn(rule, clause) ? ` (${clause})` : ""}`;
}

/**
 * Return a whole rule, folded under its label.
 * @param {string} id
 * @returns {HTMLElement}
 */
export function foldedRule(id) {
  const body = element("div", "", ...ruleWithId(id).cloneNode(true).childNodes);
  for (const nested of body.querySelectorAll("[id]")) nested.removeAttribute("id");
  for (const anchor of body.querySelectorAll("a[href^='#']")) anchor.replaceWith(...anchor.childNodes);
  const folded = element("details", "", element("summary", "", ruleLabel(id)), body);
  folded.dataset.rule = id;
  return folded;
}

/**
 * Mark the rules that a step's text quotes. Return the other cited rules, folded, in the handout's order.
 * @param {Set<string>} cited
 * @param {Element} text
 */
export function otherRules(cited, text) {
  const quoted = [...text.querySelectorAll(".step-rule")];
  return [...handout.querySelectorAll("[data-label]")].flatMap(({ id }) => {
    const quotes = quoted.filter((quote) => wordsOf(quote.firstElementChild?.textContent) === wordsOf(ruleLabel(id)));
    for (const quote of quotes) quote.setAttribute("data-rule", id);
    return !quotes.length && cited.has(id) ? [foldedRule(id)] : [];
  });
}
