// Marks the first syntax error in an editor, and shows Python's message below it.
/** @import { StateEffectType, Text } from "@codemirror/state" */
/** @import { DecorationSet, EditorView } from "@codemirror/view" */
/** @import * as Bundle from "./npm/editor.js" */
/** @typedef {{message: string, line: number, start: number, end: number}} PythonError */
import { analyze } from "./analysis.js";
import { button, element } from "./dom.js";

const PAUSE_MS = 600; // without an edit, before the code is checked
const UNFINISHED_MS = 2_500; // the further wait if the error may be a statement that is still being typed

/** @type {(view: EditorView, error: PythonError) => boolean} */
const isAboveCursor = ({ state }, { line }) => line < state.doc.lineAt(state.selection.main.head).number;

/**
 * Return the error's range in the document, or that of its line's code if an underline would be invisible.
 * @param {Text} doc
 * @param {PythonError} error
 */
function rangeOf(doc, { line, start, end }) {
  const { from, to, text } = doc.line(line);
  const [first, last] = [start, end].map((count) => [...text].slice(0, count).join("").length);
  return text.slice(first, last).trim() ? [from + first, from + last] : [from + text.search(/\S|$/), to];
}

/**
 * Return an extension for one editor, and the element for its message. Any edit removes the mark until the next check.
 * @param {typeof Bundle} bundle
 */
export function syntaxErrors({ Decoration, EditorView, StateEffect, StateField }) {
  const message = element("div", "live-syntax");
  message.setAttribute("aria-live", "polite");
  /** @type {StateEffectType<DecorationSet>} */
  const mark = StateEffect.define();
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;

  /**
   * @param {EditorView} view
   * @param {PythonError} error
   */
  function show(view, error) {
    if (!isAboveCursor(view, error) && view.dom.querySelector(".cm-tooltip")) { // wait while the reader consults it
      timer = setTimeout(show, PAUSE_MS, view, error);
      return;
    }
    const { doc } = view.state, [from, to] = rangeOf(doc, error);
    const marks = [Decoration.line({ class: "live-syntax-line" }).range(doc.line(error.line).from)];
    if (from < to) marks.push(Decoration.mark({ class: "live-syntax-mark", attributes: { title: error.message } }).range(from, to));
    view.dispatch({ effects: mark.of(Decoration.set(marks)) });
    const link = button(`Line ${error.line}`, () => {
      view.dispatch({ selection: { anchor: from }, scrollIntoView: true });
      view.focus();
    });
    link.className = "";
    message.replaceChildren(link, `: ${error.message}`);
  }

  /** @param {EditorView} view */
  async function check(view) {
    const { doc } = view.state;
    /** @type {PythonError | null} */
    const error = await analyze({ query: "syntax_error", source: doc.toString() }, () => view.state.doc === doc);
    if (!error) return;
    const isFinished = isAboveCursor(view, error) && !/never closed|triple-quoted|indented block/.test(error.message);
    timer = setTimeout(show, isFinished ? 0 : UNFINISHED_MS, view, error);
  }

  const extension = [
    StateField.define({
      create: () => Decoration.none,
      update: (marks, { docChanged, effects }) => (docChanged ? Decoration.none : (effects.find((each) => each.is(mark))?.value ?? marks)),
      provide: (field) => EditorView.decorations.from(field),
    }),
    EditorView.updateListener.of(({ docChanged, view }) => {
      if (!docChanged) return;
      message.replaceChildren();
      clearTimeout(timer);
      timer = setTimeout(check, PAUSE_MS, view);
    }),
  ];
  return { extension, message };
}
