// The list of completions with their documentation, and the signature of the call that is being typed.
/** @import { CompletionContext, CompletionResult } from "@codemirror/autocomplete" */
/** @import { EditorState, StateEffectType } from "@codemirror/state" */
/** @import { Tooltip } from "@codemirror/view" */
/** @import * as Bundle from "./npm/editor.js" */
/** @typedef {(state: EditorState) => object} CursorOf Returns the arguments of analysis.py's `Cursor`. */
import { analyze, enableAnalysis } from "./analysis.js";
import { element } from "./dom.js";

const DOCUMENTATION_DELAY_MS = 400; // so that a fast typist's next list does not wait behind it
const WORD = /[\p{L}\p{N}_]*$/u;
const NUMBER = /(?:^|\W)\d[\w.]*$/;
const TOKEN = /#.*|("""|''')[^]*?(?:\1|$)|(["'])(?:\\.|.)*?(?:\2|\n|$)|[()]/g; // comments, strings and parentheses
const NOT_CODE = ["Comment", "String", "FormatString", "Escape"];

/** @param {{signature: string, docstring: string} | null} found */
function documentation(found) {
  if (!found?.signature && !found?.docstring) return null;
  const docstring = found.docstring.replace(/(\S)\n(?=[\w`(])/g, "$1 "); // the box is narrower than the source
  return element("div", "", element("div", "live-signature", found.signature), element("div", "live-docstring", docstring));
}

/**
 * Return the extension that offers completions. Only Tab or a click accepts one.
 * @param {typeof Bundle} bundle
 * @param {CursorOf} cursorOf
 */
export function completions(bundle, cursorOf) {
  const { acceptCompletion, autocompletion, completionKeymap, completionStatus, keymap, selectedCompletion, syntaxTree } = bundle;

  /**
   * @param {CompletionContext} context
   * @returns {Promise<CompletionResult | null>}
   */
  async function source(context) {
    const { explicit, pos, state, view } = context;
    const word = context.matchBefore(WORD)?.text ?? "";
    if (!view || NOT_CODE.includes(syntaxTree(state).resolveInner(pos, -1).name) || context.matchBefore(NUMBER)) return null;
    if (explicit) enableAnalysis();
    else if (!word && !context.matchBefore(/[^.]\.$/)) return null;
    const cursor = cursorOf(state);
    /** @type {string[] | null} */
    const names = await analyze({ query: "completions", cursor }, () => !context.aborted && view.hasFocus && !!completionStatus(view.state));
    if (!explicit && names?.includes(word)) return null; // the word is complete, and a list would take the arrow keys
    /** @param {{label: string}} option */
    const info = async ({ label }) => {
      await new Promise((resolve) => setTimeout(resolve, DOCUMENTATION_DELAY_MS));
      return documentation(await analyze({ query: "documentation", cursor, name: label }, () => selectedCompletion(view.state)?.label === label));
    };
    return {
      from: pos - word.length,
      options: (names ?? []).map((label) => ({ label, info })),
      validFor: (text) => !!names && !names.includes(text) && text.startsWith(word) && text.search(WORD) === 0,
    };
  }

  return [
    keymap.of([{ key: "Tab", run: acceptCompletion }, ...completionKeymap.filter(({ key }) => key !== "Enter")]),
    autocompletion({ override: [source], defaultKeymap: false, filterStrict: true, icons: false }),
  ];
}

/**
 * Return the position of the innermost "(" that is open at the cursor. The syntax tree may lag behind the typing.
 * @param {EditorState} state
 */
function startOfCall(state) {
  const open = [];
  for (const token of state.sliceDoc(0, state.selection.main.head).matchAll(TOKEN)) {
    if (token[0] === "(") open.push(token.index);
    else if (token[0] === ")") open.pop();
  }
  return open.at(-1);
}

/**
 * Return the extension that shows a call's signature from its "(" or a "," until the cursor leaves the call.
 * @param {typeof Bundle} bundle
 * @param {CursorOf} cursorOf
 */
export function signatures({ EditorView, StateEffect, StateField, showTooltip }, cursorOf) {
  /** @type {StateEffectType<Tooltip | null>} */
  const show = StateEffect.define();
  return [
    StateField.define({
      create: () => /** @type {Tooltip | null} */ (null),
      update(tooltip, transaction) {
        for (const effect of transaction.effects) if (effect.is(show)) return effect.value;
        return tooltip && !transaction.isUserEvent("select.pointer") && tooltip.pos === startOfCall(transaction.state) ? tooltip : null;
      },
      provide: (field) => showTooltip.from(field),
    }),
    EditorView.focusChangeEffect.of(() => show.of(null)),
    EditorView.domEventObservers({ keydown: ({ key }, view) => key === "Escape" && view.dispatch({ effects: show.of(null) }) }),
    EditorView.updateListener.of(async ({ state, transactions, view }) => {
      const { head } = state.selection.main;
      if (!transactions.some((each) => each.isUserEvent("input.type")) || !/[(,]/.test(state.sliceDoc(head - 1, head))) return;
      const pos = startOfCall(state);
      if (pos === undefined) return;
      const text = await analyze({ query: "signature", cursor: cursorOf(state) }, () => view.hasFocus && startOfCall(view.state) === pos);
      if (text) view.dispatch({ effects: show.of({ pos, above: true, create: () => ({ dom: element("div", "live-signature", text) }) }) });
    }),
  ];
}
