// The banners above the tests and beside the game, which announce a passed check or a finished step or lab, and offer the next action.
import { button, element, link } from "../dom.js";
import { progressOf } from "../passes.js";
import { runButton } from "../python.js";
import { onChange } from "../storage.js";
import { terminalNote } from "../terminal.js";
import { count, lab, required, runnable, scored, testsOfAllSteps } from "./lab.js";
import { showPane } from "./layout.js";
import { inState, isUnfinished, problemsOf, tallyOf, unsolved } from "./results.js";

/** @typedef {import("../passes.js").Progress} Progress */
/** @typedef {{ id: string, title: string, tests: string[], checks: { part: string, runnable: string[] }[] }} Step */
/** @typedef {{ text: string, next?: [string, string], rerun?: string[], terminal?: string[], offersGame?: boolean, offersStep?: boolean, isWarning?: boolean }} Banner */

const box = /** @type {HTMLElement} */ (document.getElementById("finished"));
/** @type {string[]} */
const counted = required(Object.keys(lab.tests));

/**
 * Return the tests that passed with older code, including the optional ones, if rerunning them could finish the lab.
 * @param {Progress} progress
 * @returns {string[]}
 */
export function testsToConfirm(progress) {
  const old = testsOfAllSteps.filter((name) => progress.old.has(name) || progress.released.has(name));
  return unsolved(counted, progress).length || !required(old).length ? [] : old;
}

/** @param {Progress} progress */
export const isLabFinished = (progress) => !unsolved(counted, progress).length && !testsToConfirm(progress).length;

const endingAddress = () => `${lab.play ? "?play" : ""}#${lab.ending.id}`;

/**
 * @param {Step} step
 * @param {Progress} progress
 * @returns {Banner}
 */
function labBanner(step, progress) {
  const rerun = testsToConfirm(progress), terminal = inState(counted, progress, "terminal");
  if (rerun.length) return { text: "Some tests passed only with older code or tests.", rerun, isWarning: true };
  const next = lab.ending && step !== lab.ending ? { title: "put it to work", address: endingAddress() } : lab.next;
  return {
    text: terminal.length ? "✓ You finished the lab in the browser." : "✓ You finished the lab.",
    terminal,
    offersGame: Boolean(lab.play) && step === lab.ending,
    next: next && [`Next: ${next.title}`, next.address],
  };
}

/**
 * Announce the last check that an unfinished step has passed, unless it has a problem to show.
 * @param {Step} step
 * @param {Progress} progress
 * @returns {Banner | undefined}
 */
function checkBanner(step, progress) {
  const check = step.checks.findLast((each) => tallyOf(each.runnable, progress).isComplete);
  if (!check || problemsOf(step.tests, progress).length) return undefined;
  return { text: `✓ The check ${check.part ? `${check.part} ` : ""}passed.`, offersStep: true };
}

/**
 * @param {Step} step
 * @param {Progress} progress
 * @returns {Banner | undefined}
 */
function bannerOf(step, progress) {
  const tests = scored(step.tests), here = runnable(tests);
  if (inState(here, progress, "passed").length < here.length) return checkBanner(step, progress);
  /** @type {Step[]} */
  const steps = lab.steps, index = steps.indexOf(step);
  const failures = (/** @type {Step} */ each) => inState(required(each.tests), progress, "failed").length;
  const broken = steps.slice(0, index).find(failures);
  if (broken) {
    const text = `An earlier step failed ${count(failures(broken), "test")} when it last ran.`;
    return { text, next: [`Back to ${broken.title}`, `#${broken.id}`], isWarning: true };
  }
  const next = [...steps.slice(index + 1), ...steps].find((each) => isUnfinished(each, progress));
  if (!next) return labBanner(step, progress);
  const partly = here.length ? "You finished this step in the browser." : "This step's tests need a terminal.";
  return { text: here.length < tests.length ? partly : "You finished this step.", next: [`Next: ${next.title}`, `#${next.id}`] };
}

/**
 * @param {Step} step
 * @param {Progress} progress
 * @param {boolean} isRunning
 * @param {(names: string[]) => Promise<unknown>} run
 */
export function updateBanner(step, progress, isRunning, run) {
  const banner = isRunning ? undefined : bannerOf(step, progress), shown = JSON.stringify(banner ?? null);
  if (box.dataset.shown === shown) return; // an unchanged link keeps the focus
  box.dataset.shown = shown;
  box.hidden = !banner;
  box.replaceChildren();
  if (!banner) return;
  const { text, next, rerun, terminal, offersGame, offersStep, isWarning } = banner;
  const action = rerun ? runButton("Rerun them", () => run(rerun)) : offersStep ? button("Continue the step", () => showPane("step")) : next && link(...next);
  box.className = isWarning ? "warning" : "";
  box.append(element("p", "", text, terminal?.length ? terminalNote(terminal) : ""), action ? Object.assign(action, { className: "primary" }) : "");
  if (offersGame) box.append(link("Watch it run", endingAddress()));
}

/** Beside a finished lab's game, offer the next page of the main path, and the next lab. */
export function setUpGameBanner() {
  const banner = /** @type {HTMLElement} */ (document.getElementById("game-banner")), { next, nextLab } = lab;
  const links = [next && link(`Read: ${next.title}`, next.address), nextLab && link(`Next lab: ${nextLab.title}`, nextLab.address)].filter(Boolean);
  links.at(-1)?.classList.add("primary");
  banner.append(element("p", "", "✓ You finished the lab."), ...links);
  const update = () => (banner.hidden = !isLabFinished(progressOf(lab)));
  update();
  onChange(update);
}
