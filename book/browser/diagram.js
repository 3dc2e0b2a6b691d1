// Frames for the diagrams of the reader's runs.
import { element } from "./dom.js";

// A diagram contains strings from the reader's program, so it gets a sandboxed frame without network access.
// With `hasEditor`, its code locations are links, which post a message to this page. `view` is its first tab.
export function diagramFrame(name, html, { hasEditor = false, view = "Stage" } = {}) {
  const frame = Object.assign(element("iframe", "live-diagram"), { title: `Debugger for ${name}` });
  frame.setAttribute("sandbox", "allow-scripts");
  frame.srcdoc = html.replace("<body ", `<body data-theme="${document.documentElement.dataset.theme}" data-view="${view}" ${hasEditor ? "data-editor " : ""}`);
  return frame;
}

addEventListener("message", ({ source, data }) => {
  const frame = [...document.querySelectorAll(".live-diagram")].find((each) => each.contentWindow === source);
  if (frame && data.pictureHeight) frame.style.height = `${data.pictureHeight}px`;
});
