// Modal dialogs. The browser traps the focus, closes them on Escape, and then restores the focus.
import { button, element } from "../dom.js";

export function openDialog(title, content, ...buttons) {
  const body = Object.assign(element("div", "dialog-body", ...content), { tabIndex: 0 });
  const close = button(buttons.length ? "Cancel" : "Close", () => dialog.close());
  const dialog = element("dialog", "", element("h2", "", title), body, element("div", "dialog-buttons", close, ...buttons));
  dialog.setAttribute("aria-label", title);
  dialog.addEventListener("close", () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

export function primaryButton(label, onClick) {
  return Object.assign(button(label, onClick), { className: "primary" });
}
