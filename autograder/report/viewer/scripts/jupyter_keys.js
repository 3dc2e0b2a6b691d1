// JupyterLab takes a key for a command, such as x for cutting a cell, unless the focused element itself opts out.

const GAME = ".play, .play-widget"; // the widget has a link below the screen

/** @param {KeyboardEvent} event */
function optOut({ target, key, ctrlKey, metaKey }) {
  const isSave = (ctrlKey || metaKey) && key.toLowerCase() === "s";
  // JupyterLab looks for the attribute from the target upward, so saving needs a path without it.
  for (let each = /** @type {Element | null} */ (target); each?.closest?.(GAME); each = each.parentElement) {
    each.toggleAttribute("data-lm-suppress-shortcuts", !isSave);
  }
}

/**
 * Hide Enter in a field from JupyterLab, which would cancel it, and with it the field's `change` event.
 * @param {InputEvent} event
 */
function hideEnter(event) {
  if (event.inputType === "insertLineBreak" && /** @type {Element} */ (event.target).closest(GAME)) event.stopPropagation();
}

/** Keep the keys that are pressed in a screen from JupyterLab, apart from Ctrl+S. The window gets a key first. */
export function keepKeysFromJupyter() {
  addEventListener("keydown", optOut, { capture: true });
  addEventListener("beforeinput", hideEnter, { capture: true });
}
