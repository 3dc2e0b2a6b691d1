// Displays a game's screen, which autograder/play/screen.py lays out. That module escapes all text in its HTML.
import { element } from "../dom.js";
import { withLinks } from "./details.js";

/** @typedef {(string | number)[]} Move */
/**
 * @typedef {object} Part An `Element` of screen.py.
 * @property {"box" | "html" | "button" | "field"} kind
 * @property {string} key
 * @property {string} [look]
 * @property {string} [text]
 * @property {string} [title]
 * @property {Part[]} [children]
 * @property {Move} [move]
 * @property {string[]} [fields]
 * @property {boolean} [disabled]
 */
/** @typedef {(key: string, move: Move) => void} OnPress */

const TAGS = { box: "div", html: "div", button: "button", field: "input" };
/** @type {Map<string, {node: HTMLElement, part: Part}>} */
const drawn = new Map();

/** @param {string} key */
function valueOf(key) {
  const field = /** @type {HTMLInputElement} */ (drawn.get(key)?.node);
  return field.value || field.placeholder;
}

/** @type {(node: HTMLElement, html: string) => void} */
function setHtml(node, html) {
  const hadFocus = node.contains(document.activeElement);
  node.innerHTML = html;
  const inReport = [...node.querySelectorAll("dd, dd *")].flatMap((each) => [...each.childNodes]);
  for (const text of inReport) if (text instanceof Text) text.replaceWith(...withLinks(text.data));
  if (hadFocus) /** @type {HTMLElement?} */ (node.querySelector("[tabindex], summary"))?.focus();
}

/** @type {(box: HTMLElement, children: HTMLElement[]) => void} */
function setChildren(box, children) {
  for (const old of [...box.children]) if (!children.some((child) => child === old)) old.remove();
  // Moving a child, even to its own place, would take the focus from it.
  children.forEach((child, index) => child === box.children[index] || box.insertBefore(child, box.children[index] ?? null));
}

/**
 * Update the element that has this part's key, or create it, so that the focus and typed text survive.
 * @type {(part: Part, onPress: OnPress) => HTMLElement}
 */
export function draw(part, onPress) {
  const { kind, key, look = "", text = "", title, children = [], move = [], fields = [], disabled = false } = part;
  const before = drawn.get(key), node = before?.node ?? /** @type {HTMLElement} */ (element(TAGS[kind]));
  drawn.set(key, { node, part });
  node.className = look;
  if (title) node.setAttribute("aria-label", title);
  if (kind === "box") setChildren(node, children.map((child) => draw(child, onPress)));
  if (kind === "html" && text !== before?.part.text) setHtml(node, text);
  if (kind === "button") {
    if (node.textContent !== text) node.textContent = text;
    node.setAttribute("aria-disabled", String(disabled));
    node.onclick = () => disabled || onPress(key, [...move, ...fields.map(valueOf)]);
  }
  if (kind === "field") {
    Object.assign(node, { placeholder: text, autocapitalize: "off", spellcheck: false });
    node.onkeydown = (event) => {
      const isEnter = event.key === "Enter" && !(event.ctrlKey || event.metaKey || event.isComposing);
      if (isEnter) [...drawn.values()].find((each) => each.part.fields?.includes(key))?.node.click();
    };
  }
  return node;
}
