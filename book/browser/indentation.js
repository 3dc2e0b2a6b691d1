// Enter, Tab and closing brackets. No key moves an existing statement, because indentation decides its meaning.
/** @import { EditorView } from "@codemirror/view" */
/** @import * as Bundle from "./npm/editor.js" */

// A comment, a string, a continued line, a line break with its indentation, a word, or another character.
const TOKEN = /#.*|("""|''')(?:\\[^]|[^])*?(?:\1|(?<unclosed>$))|(["'])(?:\\.|.)*?(?:\3|(?=\n)|$)|\\\n|\n *|\w+|\S/g;
const ENDS_BLOCK = ["return", "raise", "break", "continue", "pass"];

/** @typedef {{ indent: number, tokens: string[], followsBracket?: boolean }} Line */

/**
 * Return the unfinished lines at the end of `code`: its last statement, and one line inside each open bracket.
 * Return none inside a string of several lines. The syntax tree is of no use, because the code is incomplete.
 * @param {string} code
 */
function openLines(code) {
  /** @type {Line[]} */
  const lines = [{ indent: 0, tokens: [] }];
  for (const { 0: token, groups } of `\n${code}`.matchAll(TOKEN)) {
    if (groups?.unclosed !== undefined) return [];
    const depth = lines.length - 1, { indent, tokens } = lines[depth];
    if (token[0] === "\n") lines[depth] = { indent: token.length - 1, tokens: [] };
    else if (token[0] !== "#") tokens.push(token);
    if ("([{".includes(token)) lines.push({ indent, tokens: [], followsBracket: true });
    else if (")]}".includes(token) && depth) lines.pop();
  }
  return lines;
}

/** @param {typeof Bundle} bundle */
export function indentation({ EditorView, indentLess, indentMore, indentService, keymap, startCompletion }) {
  const newLines = indentService.of((context, pos) => {
    if (context.simulatedBreak === null) return null;
    const { state, unit } = context, { text, from } = state.doc.lineAt(pos);
    const line = openLines(state.sliceDoc(0, pos)).at(-1), margin = text.search(/\S|$/);
    if (!line || pos <= from + margin) return context.countColumn(text, margin);
    const { indent, tokens, followsBracket } = line;
    if (followsBracket || [":", "\\"].includes(tokens.at(-1) ?? "")) return indent + unit;
    return ENDS_BLOCK.includes(tokens[0]) && !text.slice(pos - from).trim() ? Math.max(0, indent - unit) : indent;
  });

  // A closing bracket at the start of a line goes below the start of the line that opened it.
  const closingBrackets = EditorView.inputHandler.of((view, start, to, text) => {
    const { state } = view, { from } = state.doc.lineAt(start);
    if (view.composing || !/^[)\]}]$/.test(text) || state.sliceDoc(from, start).trim()) return false;
    const opening = openLines(state.sliceDoc(0, start)).at(-2);
    if (!opening) return false;
    const insert = " ".repeat(opening.indent) + text;
    view.dispatch({ changes: { from, to, insert }, selection: { anchor: from + insert.length }, userEvent: "input.type" });
    return true;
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

  return [newLines, closingBrackets, keymap.of([{ key: "Tab", run: tab, shift: indentLess }])];
}
