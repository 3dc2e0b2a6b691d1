// Functions that the diagram and the state inspector share. html.py joins the scripts in one scope.
function htmlElement(name, attributes = {}, ...children) {
  const element = document.createElement(name);
  for (const [key, value] of Object.entries(attributes)) {
    if (key.startsWith("on")) element.addEventListener(key.slice(2), value);
    else element.setAttribute(key, value);
  }
  element.append(...children);
  return element;
}

// Split a text so that each `file.py:12` is a link, if the diagram is in a frame next to an editor.
function withCodeLinks(text) {
  if (!document.body.hasAttribute("data-editor")) return [text];
  const link = (location) => htmlElement("button", { type: "button", class: "code-link", onclick: () => parent.postMessage({ location }, "*") }, location);
  return text.split(/(?<![\w/])([\w/]+\.py:\d+)/).map((part, index) => (index % 2 ? link(part) : part));
}

// Return the index of the last entry whose key is at most `row`, or -1.
function lastAtOrBefore(entries, key, row) {
  let [low, high] = [0, entries.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (entries[middle][key] <= row) low = middle + 1;
    else high = middle;
  }
  return low - 1;
}
