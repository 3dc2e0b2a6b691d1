// Enter and Tab. Only the reader ends a block, because indentation decides the meaning of Python code.
/** @import { EditorView } from "@codemirror/view" */
/** @import * as Bundle from "./npm/editor.js" */

const STRING = /(["'])(?:\\.|[^\\])*?\1/g;

/** @param {typeof Bundle} bundle */
export function indentation({ indentLess, indentMore, indentService, keymap, startCompletion }) {
  // A new line keeps the indentation of the previous one, and adds a level after a colon or an opening bracket.
  const newLines = indentService.of((context, pos) => {
    if (context.simulatedBreak === null) return null;
    const { state, unit } = context, line = state.doc.lineAt(pos);
    const code = state.sliceDoc(line.from, pos).replace(STRING, "string").split("#")[0];
    return context.countColumn(line.text, line.text.search(/\S|$/)) + (/[:([{]\s*$/.test(code) ? unit : 0);
  });

  /**
   * Indent a selection, or a line from its start. After a name, the reader expects a completion, which may be late.
   * @param {EditorView} view
   */
  function tab(view) {
    const { state } = view, { empty, head } = state.selection.main;
    const before = state.sliceDoc(state.doc.lineAt(head).from, head);
    if (state.readOnly || !empty || !before.trim()) return indentMore(view);
    if (/[\w.]$/.test(before)) return startCompletion(view);
    view.dispatch(state.replaceSelection("    "), { userEvent: "input", scrollIntoView: true });
    return true;
  }

  return [newLines, keymap.of([{ key: "Tab", run: tab, shift: indentLess }])];
}
