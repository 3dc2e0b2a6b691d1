// The helpers that build the viewer's elements, which insert all strings as text, and a binary search.
/** @import { Chip } from "./types.js" */

/** @type {<K extends keyof HTMLElementTagNameMap>(tag: K, className?: string, ...children: (Node | string)[]) => HTMLElementTagNameMap[K]} */
export function make(tag, className = "", ...children) {
  const element = document.createElement(tag);
  if (className) element.className = className;
  element.append(...children);
  return element;
}

/**
 * Return a button. `setEnabled` disables it without taking the focus from it.
 * @type {(label: string, action: () => void, className?: string) => HTMLButtonElement}
 */
export function makeButton(label, action, className = "play-button") {
  const button = make("button", className, label);
  button.type = "button";
  button.onclick = () => button.getAttribute("aria-disabled") === "true" || action();
  return button;
}

/** @type {(button: HTMLElement, isEnabled: boolean) => HTMLElement} */
export const setEnabled = (button, isEnabled) => setAttributes(button, { "aria-disabled": !isEnabled });

/** @type {<E extends Element>(element: E, values: Record<string, string | number | boolean>) => E} */
export function setAttributes(element, values) {
  for (const [name, value] of Object.entries(values)) {
    if (element.getAttribute(name) !== String(value)) element.setAttribute(name, String(value));
  }
  return element;
}

/**
 * Change an element's text only if it differs, or a screen reader would repeat it.
 * @type {(element: Element, text: string) => void}
 */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/**
 * Replace the children of an element, without moving those that stay, which would lose the focus.
 * @type {(parent: Element, children: Element[]) => void}
 */
export function setChildren(parent, children) {
  for (const old of [...parent.children]) if (!children.includes(old)) old.remove();
  children.forEach((child, index) => child === parent.children[index] || parent.insertBefore(child, parent.children[index] ?? null));
}

/** @type {(tag: string, className: string) => SVGElement} */
export const makeSvg = (tag, className) => setAttributes(document.createElementNS("http://www.w3.org/2000/svg", tag), { class: className });

/** @type {(look?: string) => string} */
export const looks = (look = "") => look.split(" ").filter(Boolean).map((word) => `is-${word}`).join(" ");

/** @type {(chip: Chip) => HTMLElement} */
export function makeChip({ text, look, note, title }) {
  const chip = make("span", `play-chip ${looks(look)}`, ...(note ? [make("small", "", note)] : []), make("span", "", text));
  chip.title = title ?? text;
  return title ? setAttributes(chip, { role: "img", "aria-label": title }) : chip;
}

/** @type {(time: number, digits?: number) => string} */
export const formatTime = (time, digits = 3) => `${(time / 1e6).toFixed(digits)} s`;

export const prefersStillness = () => matchMedia("(prefers-reduced-motion: reduce)").matches;

/**
 * Return the number of items, sorted by time, that are not later than `time`.
 * @type {<T>(items: T[], time: number, timeOf: (item: T) => number) => number}
 */
export function countUntil(items, time, timeOf) {
  let low = 0, high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(items[middle]) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}
