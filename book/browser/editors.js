// Code editors. CodeMirror, the zip library and the stubs are downloaded when the first editor is needed.
import { enableAnalysis } from "./analysis.js";
import { completions, signatures } from "./completion.js";
import { element, note } from "./dom.js";
import { fetchFile } from "./fetch_file.js";
import { indentation } from "./indentation.js";
import { clearFailure, reportFailure, statusBar } from "./python.js";
import { ranLines } from "./ran_lines.js";
import { loadFile, savedFiles } from "./storage.js";
import { syntaxErrors } from "./syntax.js";

const ESCAPE_MS = 2_000; // how long after Escape the Tab key leaves an editor
const EDITING_KEY = /^(.|Enter|Backspace|Delete|Unidentified)$/; // a phone may not identify its keys
const MAX_HANGING_INDENT = 22; // characters; more would leave no room on a phone

let loading, bundle, stubs;

async function downloadEditor() {
  const [script, data] = await Promise.all([fetchFile("editor.js.gz", { type: "text/javascript" }), fetchFile("labs.json.gz")]);
  bundle = await import(URL.createObjectURL(script));
  stubs = JSON.parse(await data.text()).stubs;
}

// Resolve to whether the editor could be loaded, and if not, offer to call `retry`. The other functions of this module require it.
export async function loadEditor(retry) {
  clearFailure("the editor");
  try {
    await (loading ??= downloadEditor());
    return true;
  } catch (error) {
    loading = undefined;
    reportFailure("the editor", error.message, retry);
    return false;
  }
}

export const stubOf = (file) => (Object.hasOwn(stubs, file) ? stubs[file] : undefined);
export const textOf = (file) => loadFile(file) ?? stubs[file];
export const allFiles = () => Object.fromEntries([...Object.keys(stubs), ...savedFiles()].map((file) => [file, textOf(file)]));

// Indent the wrapped part of a line more than its start, or it would look like a statement of an outer block.
function hangingIndents({ doc }) {
  const { Decoration } = bundle;
  return Decoration.set(Array.from({ length: doc.lines }, (_, index) => {
    const { from, text } = doc.line(index + 1), indent = Math.min(text.search(/[^ ]|$/) + 2, MAX_HANGING_INDENT);
    return Decoration.line({ attributes: { style: `--indent: ${indent}ch` } }).range(from);
  }));
}

function coveredByStatusBar({ scrollDOM }) {
  const bottom = scrollDOM.getBoundingClientRect().bottom - statusBar.getBoundingClientRect().top;
  return statusBar.offsetHeight && bottom > 0 ? { bottom } : null;
}

function deletedBy(changes) {
  let deleted = 0;
  changes.iterChangedRanges((from, to) => (deleted += to - from));
  return deleted;
}

// Return the extensions that help with typing in `file`.
function assistance(file) {
  const cursorOf = ({ doc, selection: { main } }) =>
    ({ file, files: allFiles(), before: doc.sliceString(0, main.head), after: doc.sliceString(main.head) });
  const keydown = ({ key, ctrlKey, metaKey }) => !ctrlKey && !metaKey && EDITING_KEY.test(key) && enableAnalysis();
  return [bundle.EditorView.domEventObservers({ keydown, paste: enableAnalysis }), completions(bundle, cursorOf), signatures(bundle, cursorOf)];
}

// Create an editor. Return its CodeMirror view, and the element `box` to put into the page. `onEdit` gets the
// new text and the number of deleted characters; an editor without it is read-only. A file's `label` is its name.
export function createEditor({ text, label, onEdit, onRun }) {
  const { EditorState, EditorView, closeCompletion, keymap, pythonSetup } = bundle;
  const syntax = syntaxErrors(bundle), ran = ranLines(bundle);
  const view = new EditorView({
    doc: text,
    extensions: [
      // Escape may also clear a selection or close the completions, and Tab must still leave afterward.
      EditorView.domEventObservers({
        keydown: (event, editor) => event.key === "Escape" && editor.setTabFocusMode(ESCAPE_MS),
      }),
      EditorView.scrollMargins.of(coveredByStatusBar), // or the bar hides the cursor
      keymap.of([{ key: "Mod-Enter", run: (editor) => (closeCompletion(editor), onRun(), true) }]),
      onEdit ? [assistance(label.endsWith(".py") ? label : "cell.py"), syntax.extension] : [],
      indentation(bundle),
      ran.extension,
      pythonSetup,
      EditorView.lineWrapping,
      EditorView.decorations.compute(["doc"], hangingIndents),
      EditorState.readOnly.of(!onEdit),
      EditorView.updateListener.of(({ docChanged, state, changes }) => docChanged && onEdit(state.doc.toString(), deletedBy(changes))),
      EditorView.contentAttributes.of({ "aria-label": `${label}; press Escape, then Tab to leave`, tabindex: "0" }),
    ],
  });
  // Sphinx does not recognize the editor as a text field, and would take "/", Escape and the arrow keys for its shortcuts.
  view.dom.addEventListener("keydown", (event) => event.ctrlKey || event.metaKey || event.stopPropagation());
  const keys = note(`${onEdit ? "Ctrl+Enter (⌘Enter on a Mac) runs. Tab completes." : "This file is provided, and read-only."} Escape, then Tab leaves the editor.`);
  return { view, markLines: (lines) => ran.mark(view, lines), box: element("div", "live-editor", view.dom, syntax.message, keys) };
}

// Scroll a position to the middle or the start.
export const revealPosition = (view, position, y = "center") => view.dispatch({ effects: bundle.EditorView.scrollIntoView(position, { y }) });

// Put the cursor at a position, and scroll there. Only the reader selects text, because the next key replaces it.
export function moveCursor(view, position, y) {
  view.dispatch({ selection: { anchor: position } });
  revealPosition(view, position, y);
}

// Replace an editor's text. A selection would grow to all of the new text, so it first shrinks to a cursor.
export function replaceText(view, text) {
  const { doc, selection: { main: { head } } } = view.state, insert = view.state.toText(text);
  view.dispatch({ selection: { anchor: head } });
  view.dispatch({ changes: { from: 0, to: doc.length, insert }, selection: { anchor: Math.min(head, insert.length) } });
}

// Scroll a range of lines to the middle, without moving the cursor. The line `focus` is visible even if they don't fit.
export function revealLines(view, [first, last], focus) {
  const scrollTo = (line, y) => view.dispatch({ effects: bundle.EditorView.scrollIntoView(view.state.doc.line(Math.min(line, view.state.doc.lines)).to, { y, yMargin: 40 }) });
  scrollTo(Math.ceil((first + last) / 2), "center");
  requestAnimationFrame(() => scrollTo(focus, "nearest")); // once the editor has measured the wrapped lines
}

// Return the number of lines that fit an editor, even if a few of them wrap.
export const linesInView = ({ scrollDOM }) => Math.max(0, scrollDOM.clientHeight / parseFloat(getComputedStyle(scrollDOM).lineHeight) - 4);

export const zip = (...args) => bundle.zipSync(...args);
export const unzip = (...args) => bundle.unzipSync(...args);
