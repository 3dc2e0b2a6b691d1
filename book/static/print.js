// Prints in the light theme. Browsers omit backgrounds on paper, where the dark theme's text would be nearly white.
addEventListener("beforeprint", () => {
  const { dataset } = document.documentElement;
  if (dataset.theme !== "dark") return;
  dataset.theme = "light";
  addEventListener("afterprint", () => { dataset.theme = "dark"; }, { once: true });
});

// Paper cannot be unfolded, so it gets the whole handout and rules. Hints stay as the reader left them.
addEventListener("beforeprint", () => {
  const folds = document.querySelectorAll("details:is(.handout, .handout-tests, .other-clauses):not([open])");
  for (const fold of folds) fold.toggleAttribute("open", true);
  addEventListener("afterprint", () => folds.forEach((fold) => fold.removeAttribute("open")), { once: true });
});
