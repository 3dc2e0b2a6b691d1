// The messages between the viewer in a sandboxed frame and the page around it, such as the workspace.

// Report the height, so that the page can resize the frame, and Escape, which shrinks it.
export function connectFrame() {
  if (parent === window) return;
  new ResizeObserver(() => parent.postMessage({ pictureHeight: document.body.offsetHeight }, "*")).observe(document.body);
  document.addEventListener("keydown", ({ key }) => key === "Escape" && parent.postMessage({ escape: true }, "*"));
  addEventListener("message", ({ source, data }) => {
    if (source === parent && typeof data?.fillsWindow === "boolean") document.body.classList.toggle("fills-window", data.fillsWindow);
  });
}

/**
 * Return the function that opens a line in the editor beside the frame, if there is one.
 * @returns {((file: string, line: number) => void) | undefined}
 */
export function findEditor() {
  return "editor" in document.body.dataset ? (file, line) => parent.postMessage({ location: `${file}:${line}` }, "*") : undefined;
}
