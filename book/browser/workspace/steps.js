// The Step tab: the checklist, and the current step's text, hints and rules.
import { element, link } from "../dom.js";
import { abbreviateCount, describeCount, describeProgress, progressOf } from "../passes.js";
import { runButton } from "../python.js";
import { onChange } from "../storage.js";
import { terminalNote } from "../terminal.js";
import { setUpDemo } from "./demos.js";
import { primaryButton } from "./dialog.js";
import { byId, lab, scored, stepsAndEnding } from "./lab.js";
import { showPane } from "./layout.js";
import { problemsOf, tallyOf } from "./results.js";
import { clauseIn, foldedRule, otherRules } from "./rules.js";

const pane = byId("step"), rows = new Map();
let checkScores = new Map(); // the tests of each check in view, by its label

// Parse HTML from the book's build. A reader's text never goes through this function.
const parse = (html) => Object.assign(element("div"), { innerHTML: html });

function showScore(label, names, progress) {
  const passes = tallyOf(names, progress), hasFailed = problemsOf(scored(names), progress).some(({ verdict }) => verdict === "FAIL");
  label.className = `score ${passes.isComplete ? "passed" : hasFailed ? "failed" : "untried"}`;
  label.textContent = abbreviateCount(passes);
  label.title = describeCount(passes);
}

function showScores() {
  const progress = progressOf(lab);
  for (const step of lab.steps) showScore(rows.get(step).lastChild, step.tests, progress);
  for (const [label, names] of checkScores) showScore(label, names, progress);
  byId("progress").textContent = describeProgress(tallyOf(Object.keys(lab.tests), progress));
}

export function setUpChecklist() {
  const list = byId("checklist").appendChild(element("ol"));
  stepsAndEnding.forEach((step, index) => {
    if (step.group && step.group !== lab.steps[index - 1]?.group) list.append(element("li", "group", step.group));
    const row = link(element("span", "", step.title), `#${step.id}`);
    row.append(element("span"));
    rows.set(step, row);
    list.append(element("li", step.group ? "grouped" : "", row));
  });
  onChange(showScores);
  addEventListener("panechange", scrollToCurrent);
}

// Scroll only the checklist, because in a low window the step's text scrolls with it.
function scrollToCurrent() {
  const { scrollTop } = byId("step-pane");
  byId("checklist").querySelector("[aria-current=step]")?.scrollIntoView({ block: "nearest" });
  byId("step-pane").scrollTop = scrollTop;
}

function fillCheck(box, { part, runnable, terminal }, run) {
  const label = part ? `Check ${part}` : runnable.length === 1 ? `Run ${runnable[0]}` : "Run these tests";
  if (runnable.length) {
    box.append(runButton(label, () => run(runnable)));
    checkScores.set(box.appendChild(element("span")), runnable);
  }
  if (terminal.length) box.append(terminalNote(terminal));
}

const citedBy = (step) => new Set(step.tests.flatMap((name) => lab.tests[name].rules));

// Return the step whose hints cover a rule: this step, or else an earlier one whose tests enforce the rule.
export const stepForRule = (id, step) => [step, ...lab.steps.slice(0, stepsAndEnding.indexOf(step))].find((each) => each.hints && citedBy(each).has(id)) ?? step;

// Show a step. `run` runs the tests with the given names.
export function showStep(step, run) {
  for (const [each, row] of rows) row.setAttribute("aria-current", each === step ? "step" : "false");
  const text = parse(step.text), hints = [...parse(step.hints).children], rules = step === lab.ending ? [] : otherRules(citedBy(step), text);
  checkScores = new Map();
  text.querySelectorAll(".check").forEach((box, index) => fillCheck(box, step.checks[index], run));
  text.querySelectorAll(".demo").forEach(setUpDemo);
  text.querySelector(".play-offer")?.append(primaryButton("Play on my code", () => showPane("play")));
  const chapter = Object.assign(link(step.chapter, `${step.page}#${step.id}`), { target: "_blank" });
  const titled = (title, parts) => (parts.length ? [element("h3", "", title), ...parts] : []);
  pane.replaceChildren(
    element("h2", "", step.title), element("p", "source", "From ", chapter), text, ...titled("Hints", hints), ...titled(`${text.querySelector("[data-rule]") ? "Other rules" : "Rules"} that these tests check`, rules),
  );
  for (const block of pane.querySelectorAll("pre, table")) block.tabIndex = 0; // so that the keyboard can scroll it
  pane.scrollTop = byId("step-pane").scrollTop = 0;
  scrollToCurrent();
  showScores();
}

// Open a fold and highlight it, or only `part` of it, which may be in a further fold.
function reveal(details, part = details) {
  showPane("step");
  for (let fold = part.closest("details"); fold; fold = fold.parentElement.closest("details")) fold.open = true;
  details.querySelector("summary")?.focus({ preventScroll: true });
  details.scrollIntoView({ block: "start" });
  if (part !== details) part.scrollIntoView({ block: "nearest" });
  for (const each of pane.querySelectorAll(".revealed")) each.classList.remove("revealed");
  part.classList.add("revealed");
}

// Show a rule, or its clause with this title. A failed check may cite a rule that none of the step's tests names.
export function revealRule(id, clause) {
  const rule = pane.querySelector(`[data-rule="${id}"]`) ?? pane.appendChild(foldedRule(id));
  reveal(rule, clauseIn(rule, clause));
}

// Open the first hint only, which depends on the mode. The reader decides whether to see more.
export const revealHint = () => reveal([...pane.querySelectorAll(".hint")].find((hint) => getComputedStyle(hint).display !== "none") ?? pane.querySelector(".approach"));
