// Marks the lines that ran before a failure, and shows the values that each one changed.
/** @import { StateEffectType } from "@codemirror/state" */
/** @import { DecorationSet, EditorView } from "@codemirror/view" */
/** @import * as Bundle from "./npm/editor.js" */

/**
 * Return an extension for one editor, and the function that replaces its marks. Any edit removes them.
 * @param {typeof Bundle} bundle
 */
export function ranLines({ Decoration, EditorView, StateEffect, StateField }) {
  /** @type {StateEffectType<DecorationSet>} */
  const replace = StateEffect.define();
  const extension = StateField.define({
    create: () => Decoration.none,
    update: (marks, { docChanged, effects }) => (docChanged ? Decoration.none : (effects.find((each) => each.is(replace))?.value ?? marks)),
    provide: (field) => EditorView.decorations.from(field),
  });

  /**
   * @param {EditorView} view
   * @param {{ number: number, values: string }[]} lines
   */
  function mark(view, lines) {
    const { doc } = view.state;
    const marks = lines.filter(({ number }) => number >= 1 && number <= doc.lines).map(({ number, values }) =>
      Decoration.line({ class: "live-ran", attributes: values ? { "data-values": values, title: values } : {} }).range(doc.line(number).from));
    view.dispatch({ effects: replace.of(Decoration.set(marks, true)) });
  }

  return { extension, mark };
}
