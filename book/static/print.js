// Prints in the light theme. Browsers omit backgrounds on paper, where the dark theme's text would be nearly white.
addEventListener("beforeprint", () => {
  const { dataset } = document.documentElement;
  if (dataset.theme !== "dark") return;
  dataset.theme = "light";
  addEventListener("afterprint", () => { dataset.theme = "dark"; }, { once: true });
});
