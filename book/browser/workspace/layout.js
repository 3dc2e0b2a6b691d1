// The window's layout: two resizable columns, or one on a phone, the menu, and the theme.
import { loadRecord, saveRecord } from "../storage.js";
import { byId, lab } from "./lab.js";

const NARROWEST = 15, KEY_STEP = 2; // percent of the window's width
const RELEASED_DEFAULT = 26; // released pages saved this width even if the reader had not chosen it
const phone = matchMedia("(max-width: 860px)");
const root = document.documentElement, prefersDark = matchMedia("(prefers-color-scheme: dark)");
const paneTabs = [...byId("pane-tabs").querySelectorAll("[data-pane]")];

// Change the address without loading it. It has `?play` while the Play tab is shown, so that a reload returns there.
export function setAddress({ play = new URLSearchParams(location.search).get("play") ?? "", hash = location.hash } = {}) {
  const query = document.body.dataset.pane !== "play" ? "" : play ? `?${new URLSearchParams({ play })}` : "?play";
  history.replaceState(null, "", location.pathname + query + hash);
}

// Bring "step", "code", "tests" or "play" into view. A wide window always shows the code.
export function showPane(name) {
  if (name === "code" && !phone.matches) return;
  const focused = document.activeElement.closest("main > section");
  document.body.dataset.pane = name;
  setAddress();
  for (const tab of paneTabs) tab.setAttribute("aria-current", tab.dataset.pane === name);
  if (focused && !focused.offsetWidth) paneTabs.find((tab) => tab.dataset.pane === name).focus();
  dispatchEvent(new Event("panechange"));
}

function setUpDivider(divider) {
  const width = () => (100 * divider.getBoundingClientRect().left) / innerWidth;
  const announce = () => divider.setAttribute("aria-valuenow", Math.round(width()));
  const resize = (percent) => {
    root.style.setProperty("--left", `${Math.max(NARROWEST, Math.min(percent, 100 - NARROWEST))}%`);
    announce();
  };
  const save = () => saveRecord("panes", { left: width() }), saved = loadRecord("panes")?.left;
  if (Number.isFinite(saved) && saved !== RELEASED_DEFAULT) resize(saved);
  announce();
  divider.addEventListener("focus", announce);
  divider.addEventListener("pointerdown", (event) => divider.setPointerCapture(event.pointerId));
  divider.addEventListener("pointermove", ({ pointerId, clientX }) => divider.hasPointerCapture(pointerId) && resize((100 * clientX) / innerWidth));
  divider.addEventListener("pointerup", save);
  divider.addEventListener("keydown", ({ key }) => {
    const direction = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[key];
    if (!direction) return;
    resize(width() + KEY_STEP * direction);
    save();
  });
}

// The book's theme saves the reader's choice as "mode", and the workspace shares it.
function savedMode() {
  try {
    return localStorage.getItem("mode");
  } catch {
    return null;
  }
}

function applyTheme(mode) {
  const isDark = mode === "dark" || (mode !== "light" && prefersDark.matches);
  root.dataset.theme = isDark ? "dark" : "light";
  byId("theme").textContent = isDark ? "Light theme" : "Dark theme";
  dispatchEvent(new Event("themechange"));
}

function switchTheme() {
  const mode = root.dataset.theme === "dark" ? "light" : "dark";
  applyTheme(mode);
  try {
    localStorage.setItem("mode", mode);
  } catch {
    // The choice then lasts until the page is closed.
  }
}

export function setUpLayout() {
  setUpDivider(document.querySelector(".divider"));
  phone.addEventListener("change", () => document.body.dataset.pane === "code" && showPane("step"));
  for (const tab of paneTabs) tab.addEventListener("click", () => showPane(tab.dataset.pane));
  showPane(lab.play && new URLSearchParams(location.search).has("play") ? "play" : "step");
  const menu = byId("menu");
  addEventListener("click", ({ target }) => menu.setAttribute("aria-expanded", target === menu && menu.getAttribute("aria-expanded") === "false"));
  applyTheme(savedMode());
  prefersDark.addEventListener("change", () => applyTheme(savedMode()));
  byId("theme").addEventListener("click", switchTheme);
}
