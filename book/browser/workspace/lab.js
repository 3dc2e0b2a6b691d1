// The lab's description, which pages.py wrote into the page.
export const lab = JSON.parse(document.getElementById("lab").textContent);
export const handout = document.getElementById("handout").content;
export const byId = (id) => document.getElementById(id);
export const baseName = (file) => file.split("/").at(-1);
export const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;

// Hardening tests run only in their own step, so that their failures are never the lab's problems.
export const testsOfAllSteps = Object.keys(lab.tests).filter((name) => !lab.tests[name].hardening);
if (lab.ending) lab.ending.tests = testsOfAllSteps;
export const stepsAndEnding = lab.ending ? [...lab.steps, lab.ending] : lab.steps;

export const runnable = (names) => names.filter((name) => !lab.terminal.includes(name));
// Optional tests don't count toward finishing a step or the lab.
export const required = (names) => names.filter((name) => !lab.tests[name].optional);
export const isOptional = (step) => step.tests.length > 0 && !required(step.tests).length;
// Return the tests by which a step is scored: the required ones, unless it has only optional ones.
export const scored = (names) => (required(names).length ? required(names) : names);
