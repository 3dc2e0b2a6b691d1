// The entry point of runtime/editor.js.gz: the parts of CodeMirror and fflate that the pages use.
import { defaultKeymap, history, historyKeymap } from "@codemirror/commands";
import { pythonLanguage } from "@codemirror/lang-python";
import { HighlightStyle, bracketMatching, foldGutter, foldKeymap, indentUnit, syntaxHighlighting } from "@codemirror/language";
import { highlightSelectionMatches, searchKeymap } from "@codemirror/search";
import { EditorState } from "@codemirror/state";
import {
  crosshairCursor, drawSelection, dropCursor, highlightActiveLine, highlightActiveLineGutter, highlightSpecialChars,
  keymap, lineNumbers, rectangularSelection,
} from "@codemirror/view";
import { tags } from "@lezer/highlight";

export {
  acceptCompletion, autocompletion, closeCompletion, completionKeymap, completionStatus, selectedCompletion, startCompletion,
} from "@codemirror/autocomplete";
export { indentLess, indentMore } from "@codemirror/commands";
export { indentService, syntaxTree } from "@codemirror/language";
export { EditorState, StateEffect, StateField } from "@codemirror/state";
export { Decoration, EditorView, keymap, showTooltip } from "@codemirror/view";
export { unzipSync, zipSync } from "fflate";

const colors = Object.entries({
  keyword: [tags.keyword, tags.modifier],
  string: [tags.string, tags.special(tags.string)],
  number: [tags.number, tags.bool, tags.null],
  comment: [tags.comment],
  name: [tags.definition(tags.variableName), tags.definition(tags.className)],
}).map(([name, tag]) => ({ tag, color: `var(--code-${name})` }));

// Unlike CodeMirror's basicSetup, this leaves out closeBrackets, which doubles a bracket that is closed on a later
// line, and indentOnInput, which can move an `else:` to another statement.
export const pythonSetup = [
  pythonLanguage,
  indentUnit.of("    "),
  syntaxHighlighting(HighlightStyle.define(colors)),
  lineNumbers(),
  foldGutter(),
  history(),
  drawSelection(),
  dropCursor(),
  EditorState.allowMultipleSelections.of(true),
  rectangularSelection(),
  crosshairCursor(),
  bracketMatching(),
  highlightActiveLine(),
  highlightActiveLineGutter(),
  highlightSelectionMatches(),
  highlightSpecialChars(),
  keymap.of([...defaultKeymap, ...searchKeymap, ...historyKeymap, ...foldKeymap]),
];
