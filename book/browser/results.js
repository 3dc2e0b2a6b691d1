// Runs tests and displays their results. A panel's last results are saved, except for the large diagrams.
import { element, note } from "./dom.js";
import { allFiles, loadEditor } from "./editors.js";
import { recordVerdict } from "./progress.js";
import { callPython, runButton, setStatus } from "./python.js";
import { labs } from "./records.js";
import { loadFile, loadRecord, onChange, saveRecord } from "./storage.js";

// Return a hash of the reader's code for a lab, to detect results that are out of date.
function codeHash(lab) {
  const text = JSON.stringify(labs[lab].files.map(loadFile));
  let hash = 0;
  for (let i = 0; i < text.length; i += 1) hash = (Math.imul(hash, 31) + text.charCodeAt(i)) | 0;
  return hash;
}

function summarize({ planned, tests, state, seed }) {
  const passed = tests.filter((test) => test.verdict === "PASS").length;
  if (state === "running") return planned ? `Running: ${tests.length} of ${planned} tests finished…` : "Starting…";
  if (state === "stopped") return `Stopped early: ${passed} passed, ${tests.length - passed} did not.`;
  if (seed) return `The test ${passed ? "passed" : "did not pass"} with seed ${seed}.`;
  const sum = (field) => tests.reduce((total, test) => total + test[field], 0);
  return `${passed} of ${planned} tests passed, ${sum("points")} of ${sum("max_points")} points.`;
}

// A diagram contains strings from the reader's program, so it gets a sandboxed frame without network access.
export function diagramFrame(name, html) {
  const frame = Object.assign(element("iframe", "live-diagram"), { title: `Diagram of ${name}` });
  frame.setAttribute("sandbox", "allow-scripts");
  frame.srcdoc = html;
  return frame;
}

addEventListener("message", ({ source, data }) => {
  const frame = [...document.querySelectorAll(".live-diagram")].find((each) => each.contentWindow === source);
  if (frame && data.pictureHeight) frame.style.height = `${data.pictureHeight}px`;
});

export class Results {
  #summary = element("p", "live-summary");
  #outdated = note("Your code has changed since this run.");
  #rows = element("div");
  #lab;
  #key;
  #run;
  element = element("div", "live-results", this.#summary, this.#outdated, this.#rows);

  // Restore the results that were saved under `id`, if there are any.
  constructor(lab, id) {
    this.#lab = lab;
    this.#key = `results/${id}`;
    this.#summary.tabIndex = -1;
    this.element.hidden = true;
    const saved = loadRecord(this.#key);
    if (Array.isArray(saved?.tests) && saved.tests.every((test) => test?.name)) {
      this.#reset(saved);
      for (const test of saved.tests) this.#addRow(test);
      this.#finish();
    }
    onChange(() => this.#markOutdated());
  }

  // Run the tests that `part` or `names` select, or the whole suite. With `seed`, run only that seed.
  async run({ part = "", names = [], seed = null }) {
    if (!(await loadEditor())) return;
    const run = { code: codeHash(this.#lab), planned: 0, tests: [], state: "running", seed };
    this.#reset(run);
    this.element.scrollIntoView({ block: "nearest" });
    const request = JSON.stringify({ lab: this.#lab, part, names, seed });
    const ok = await callPython("run_tests", [request, allFiles()], "Running the tests…", (kind, text) => {
      if (kind === "planned") run.planned = Number(text);
      else if (kind === "result") this.#addResult(JSON.parse(text));
      else this.#rows.append(element("pre", "", text));
      this.#summary.textContent = summarize(run);
    });
    run.state = ok && run.planned ? "finished" : "stopped";
    this.#finish();
    if (run.tests.length) saveRecord(this.#key, run);
    if (ok) setStatus(`Finished. ${summarize(run)}`);
  }

  #reset(run) {
    this.#run = run;
    this.element.hidden = false;
    if (this.#rows.contains(document.activeElement)) this.#summary.focus({ preventScroll: true });
    this.#rows.replaceChildren();
    this.#summary.textContent = summarize(run);
    this.#markOutdated();
  }

  #finish() {
    this.#summary.textContent = summarize(this.#run);
    if (!this.#rows.querySelector(".live-fail")) this.#rows.querySelector(".live-printed")?.setAttribute("open", "");
  }

  #markOutdated() {
    if (this.#run) this.#outdated.hidden = this.#run.code === codeHash(this.#lab);
  }

  #addResult({ diagram, ...test }) {
    this.#run.tests.push(test);
    this.#addRow(test, diagram);
    // One passing seed does not show that the test passes with all of its seeds.
    if (test.verdict === "FAIL" || (test.verdict === "PASS" && !this.#run.seed))
      recordVerdict(this.#lab, test.name, test.verdict === "PASS");
  }

  // Failures go above the passing tests, and the first one is expanded.
  #addRow(test, diagram) {
    const failed = test.verdict !== "PASS";
    const heading = element("summary", "", element("b", "", test.verdict), " ", element("code", "", test.name), " ",
      note(`${test.points}/${test.max_points} points${test.output ? ", has output" : ""}`));
    const row = element("details", `live-test ${failed ? "live-fail" : "live-pass"}`, heading);
    row.classList.toggle("live-printed", Boolean(test.output));
    const field = (name, text, tag = "span") => text && row.append(element("div", "", element("b", "", `${name}: `), element(tag, "", text)));
    field("Expected", test.guarantee);
    field("Observed", test.observed, "pre");
    field("Handout", test.rule);
    field("State", test.state, "pre");
    const buttons = element("div", "live-bar", runButton("Run only this test", () => this.run({ names: [test.name] })));
    if (failed) buttons.prepend(runButton(`Repeat seed ${test.seed}`, () => this.run({ names: [test.name], seed: test.seed })));
    if (failed && !diagram && test.drawn) buttons.append(note("Repeat the seed to see the diagram again."));
    row.append(buttons);
    field(`Printed output (seed ${test.seed})`, test.output, "pre");
    for (const block of row.querySelectorAll("pre")) block.tabIndex = 0; // so that the keyboard can scroll it
    if (diagram && test.minimized) row.append(note("The observation and the diagram are from a minimized version of this run."));
    if (diagram) row.addEventListener("toggle", () => row.append(diagramFrame(test.name, diagram)), { once: true });
    row.open = failed && !this.#rows.querySelector(".live-fail");
    this.#rows.insertBefore(row, failed ? this.#rows.querySelector(".live-pass") : null);
  }
}
