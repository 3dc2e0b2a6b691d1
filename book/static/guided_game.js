// Shows the next frame of a recorded game when the reader presses the current frame's button.
for (const frame of document.querySelectorAll(".guided-game > div")) {
  frame.querySelector("button:enabled")?.addEventListener("click", () => {
    const next = frame.nextElementSibling ?? frame.parentElement?.firstElementChild;
    frame.setAttribute("inert", "");
    next?.removeAttribute("inert");
    /** @type {HTMLElement?} */ (next?.querySelector("button:enabled"))?.focus();
  });
}
