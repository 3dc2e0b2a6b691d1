// Stores the reader's mode. This is inlined after the buttons, so it runs before any approach is drawn.
{
  const key = `${new URL(".", location.href).pathname}:course-mode`; // each edition has its own
  const buttons = /** @type {HTMLInputElement[]} */ ([...document.getElementsByName("lab-mode")]);
  const restore = () => {
    try {
      const saved = buttons.find(({ value }) => value === localStorage.getItem(key));
      if (saved) saved.checked = true;
    } catch {
      // Without storage, each page opens in the edition's mode.
    }
  };
  const save = (/** @type {string} */ mode) => {
    try {
      localStorage.setItem(key, mode);
    } catch {
      // The choice then lasts until the page is closed.
    }
  };
  restore();
  for (const button of buttons) button.addEventListener("change", () => save(button.value));
  window.addEventListener("storage", (event) => event.key === key && restore());
  window.addEventListener("pageshow", ({ persisted }) => persisted && restore()); // the Back button
}
