// Press the button of a cell or question, wait until Python has finished, and describe the page.
async (button, timeout) => {
  const bar = button.parentElement;

  // Return the text of the button's output, without the parts that scripts draw.
  function outputText() {
    const output = bar.closest("#questions")
      ? bar.closest("li").querySelector(".live-output")
      : (bar.closest(".cell") ?? bar.previousElementSibling).querySelector(".cell_output");
    const copy = output?.cloneNode(true);
    const drawn = "script, style, .run-live, .copybtn, .figure-download";
    for (const node of copy?.querySelectorAll(drawn) ?? []) node.remove();
    return copy?.textContent.replace(/\s+/g, "") ?? "";
  }

  const before = outputText();
  const wasVisible = button.checkVisibility({ visibilityProperty: true }) && button.offsetWidth * button.offsetHeight > 0;
  await new Promise((resolve, reject) => {
    setTimeout(() => reject(new Error("the button's run did not end")), timeout);
    new MutationObserver(() => document.body.matches(".live-busy") || resolve())
      .observe(document.body, { attributeFilter: ["class"] });
    button.click(); // cheaper than scrolling to it; test_running.py uses the mouse
  });
  return {
    label: button.textContent,
    wasVisible,
    before,
    after: outputText(),
    note: bar.textContent,
    status: document.querySelector(".live-state [role=status]").textContent,
    errors: [...document.querySelectorAll(".live-error")].map((error) => error.textContent),
  };
}
