// Entry point of the workspace. The part of the address after "#" names the current step.
import { loadEditor } from "../editors.js";
import { progressOf } from "../passes.js";
import { exclusively, startPython } from "../python.js";
import { hasUnsavedFiles, loadFile, loadRecord, onChange, saveRecord } from "../storage.js";
import { setUpBackup } from "./backup.js";
import { openDialog } from "./dialog.js";
import { currentOwnFile, restoreCursor, revealFunction, saveCursor, setUpFiles, showFilesOf } from "./files.js";
import { byId, handout, lab, stepsAndEnding } from "./lab.js";
import { setUpLayout, showPane } from "./layout.js";
import { isPlaying, pause, replay, setUpPlay } from "./play.js";
import { isUnfinished } from "./results.js";
import { namesInStep, setUpChecklist, showStep } from "./steps.js";
import { runTests, setUpTests, showTestsOf } from "./tests.js";
import { chooseUploads, exportWork, importWork } from "./transfer.js";
import { showVersions } from "./versions.js";

const LAST_STEP = `step/${lab.name}`;
let step;

const stepWithId = (id) => stepsAndEnding.find((each) => each.id === id || each.aliases.includes(id));
const runAfterGame = (names) => pause().then(() => exclusively(() => runTests(names)));
const runStep = () => runAfterGame(step.tests);
const runShortcut = () => (isPlaying() ? replay() : runStep());

function open(next) {
  step = next;
  history.replaceState(null, "", `${location.pathname}#${step.id}`);
  saveRecord(LAST_STEP, step.id);
  showStep(step, runTests);
  showTestsOf(step);
  showFilesOf(step, namesInStep()).focus();
}

function initialStep() {
  const progress = progressOf(lab);
  return stepWithId(location.hash.slice(1)) ?? stepWithId(loadRecord(LAST_STEP)) ?? lab.steps.find((each) => isUnfinished(each, progress)) ?? stepsAndEnding.at(-1);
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
    "run-all": () => runAfterGame(Object.keys(lab.tests)),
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

setUpLayout();
startPython();
if (await loadEditor()) {
  setUpChecklist();
  setUpFiles(runShortcut);
  setUpTests();
  if (lab.play) setUpPlay();
  setUpCommands();
  setUpBackup();
  open(initialStep());
  restoreCursor(step);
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
