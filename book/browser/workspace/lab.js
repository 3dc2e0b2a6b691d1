// The lab's description, which pages.py wrote into the page.
export const lab = JSON.parse(document.getElementById("lab").textContent);
export const handout = document.getElementById("handout").content;
export const byId = (id) => document.getElementById(id);
export const baseName = (file) => file.split("/").at(-1);
export const count = (number, noun) => `${number} ${noun}${number === 1 ? "" : "s"}`;

for (const step of lab.steps) step.tests = [...new Set(step.checks.flatMap((check) => check.runnable))];
