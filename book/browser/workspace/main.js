// Entry point of the workspace. The part of the address after "#" names the current step.
import { element } from "../dom.js";
import { allFiles, loadEditor } from "../editors.js";
import { progressOf } from "../passes.js";
import { exclusively, startPython } from "../python.js";
import { hasUnsavedFiles, loadFile, loadRecord, onChange, saveRecord } from "../storage.js";
import { setUpBackup } from "./backup.js";
import { isLabFinished, setUpGameBanner } from "./banner.js";
import { openDialog } from "./dialog.js";
import { currentOwnFile, restoreCursor, revealFunction, saveCursor, setUpFiles, showFilesOf } from "./files.js";
import { byId, handout, lab, stepsAndEnding, testsOfAllSteps } from "./lab.js";
import { setAddress, setUpLayout, showPane } from "./layout.js";
import { interruptGame, isPlaying, isStub, openGame, replay, setUpPlay } from "./play.js";
import { isUnfinished } from "./results.js";
import { setUpChecklist, showStep } from "./steps.js";
import { runTests, setUpTests, showTestsOf } from "./tests.js";
import { chooseUploads, exportWork, importWork } from "./transfer.js";
import { showVersions } from "./versions.js";

const LAST_STEP = `step/${lab.name}`;
let step;

const stepWithId = (id) => stepsAndEnding.find((each) => each.id === id || each.aliases.includes(id));
const runAfterGame = (action) => interruptGame().then(() => exclusively(action));
const runStep = () => runAfterGame(() => runTests(step.tests));
const runShortcut = () => (isPlaying() ? replay() : runStep());

function open(next) {
  step = next;
  setAddress({ hash: `#${step.id}` });
  saveRecord(LAST_STEP, step.id);
  showStep(step, runTests);
  showTestsOf(step);
  showFilesOf(step);
}

// Run every step but hardening, and then open the first step that failed, unless the reader has typed or gone elsewhere meanwhile.
async function runAllSteps() {
  const place = () => JSON.stringify([step.id, allFiles()]), before = place();
  const failed = await runTests(testsOfAllSteps);
  const first = lab.steps.find(({ tests }) => tests.some((name) => failed.includes(name)));
  if (!first || first === step || place() !== before || document.body.dataset.pane !== "tests") return;
  open(first);
  revealFunction();
  byId("details").prepend(element("p", "arrival", "The first failure is in ", element("b", "", first.title), ", which is now open."));
}

function initialStep() {
  const progress = progressOf(lab);
  return stepWithId(location.hash.slice(1)) ?? stepWithId(loadRecord(LAST_STEP)) ?? lab.steps.find((each) => isUnfinished(each, progress)) ?? stepsAndEnding.at(-1);
}

// Open the game at a challenge. Without one, the ending of a finished lab shows the reader's system at work.
const play = (goal) => openGame({ goal, startsOver: !goal && step === lab.ending && isLabFinished(progressOf(lab)) });

// Follow a link to this lab's game without loading the page, and Python, again.
function followGameLink(event) {
  const href = event.target.closest("a")?.getAttribute("href") ?? "", [page] = href.split("?");
  if (!["", `workspace-${lab.name}.html`].includes(page) || event.ctrlKey || event.metaKey || event.shiftKey) return;
  const { searchParams, hash } = new URL(href, location.href), next = stepWithId(hash.slice(1));
  if (!href || !searchParams.has("play")) return;
  event.preventDefault();
  showPane("play");
  if (next) open(next);
  play(searchParams.get("play"));
}

function setUpGame() {
  setUpPlay();
  setUpGameBanner();
  addEventListener("click", followGameLink);
  const goal = new URLSearchParams(location.search).get("play") ?? "";
  const isNewVisit = performance.getEntriesByType("navigation")[0]?.type === "navigate";
  if (isNewVisit && step === lab.ending && isLabFinished(progressOf(lab))) play(goal);
  else if (isPlaying()) openGame({ goal });
}

function showSaved() {
  const isUnsaved = hasUnsavedFiles(), isStarted = lab.files.some((file) => loadFile(file) !== undefined);
  const text = isUnsaved ? "Not saved" : isStarted ? "Saved in this browser" : "";
  byId("unsaved").hidden = !isUnsaved;
  if (byId("saved").textContent !== text) byId("saved").textContent = text; // or a screen reader repeats it
}

function setUpCommands() {
  const commands = {
    run: runStep,
    "run-all": () => runAfterGame(runAllSteps),
    "show-handout": () => openDialog("Handout", [handout.cloneNode(true)]).classList.add("handout"),
    "show-versions": () => showVersions(currentOwnFile()),
    export: exportWork,
    "save-copy": exportWork,
    import: chooseUploads,
  };
  for (const [id, command] of Object.entries(commands)) {
    byId(id).addEventListener("click", command);
    byId(id).disabled = false;
  }
  addEventListener("keydown", (event) => {
    if (event.defaultPrevented || !(event.ctrlKey || event.metaKey)) return;
    if (event.key === "Enter") runShortcut();
    // Files are already saved. The browser would save the page, or press the focused button.
    if (event.key === "s" || (event.key === "Enter" && isPlaying())) event.preventDefault();
  });
  // Without this, the editor would insert a dropped file, or the browser would leave the page to show it.
  addEventListener("dragover", (event) => event.dataTransfer.types.includes("Files") && event.preventDefault());
  addEventListener("drop", (event) => {
    if (!event.dataTransfer.files.length) return;
    event.preventDefault();
    event.stopPropagation();
    importWork([...event.dataTransfer.files]);
  }, { capture: true });
}

// A visitor who only watches the recorded games does not download Python.
const startPythonIfNeeded = () => (isPlaying() && isStub()) || startPython();

async function setUp() {
  if (!(await loadEditor(setUp))) return;
  setUpChecklist();
  setUpFiles(runShortcut);
  setUpTests();
  setUpCommands();
  setUpBackup();
  open(initialStep());
  restoreCursor(step);
  if (lab.play) setUpGame();
  if (isPlaying()) addEventListener("panechange", startPythonIfNeeded);
  document.addEventListener("visibilitychange", () => document.hidden && saveCursor(step));
  showSaved();
  onChange(showSaved);
  addEventListener("beforeunload", (event) => hasUnsavedFiles() && event.preventDefault());
  addEventListener("hashchange", () => {
    const next = stepWithId(location.hash.slice(1));
    if (!next) return; // an anchor in the handout
    showPane("step");
    open(next);
    revealFunction();
  });
}

setUpLayout();
startPythonIfNeeded();
await setUp();
