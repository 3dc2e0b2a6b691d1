// The window's layout: resizable panes, which are tabs on a phone, the menu, and the theme.
import { loadRecord, saveRecord } from "../storage.js";
import { byId } from "./lab.js";

// Percent of the panes' area. The tests are at the right of a very wide window, and otherwise at the bottom.
const WIDTHS = { left: 26, right: 28, bottom: 42 };
const NARROWEST = 15, KEY_STEP = 2;
const root = document.documentElement, prefersDark = matchMedia("(prefers-color-scheme: dark)");
const paneTabs = byId("pane-tabs").querySelectorAll("button");

// Bring "step", "code" or "tests" into view. A wide window shows all three anyway.
export function showPane(name) {
  document.body.dataset.pane = name;
  for (const tab of paneTabs) tab.setAttribute("aria-current", tab.dataset.pane === name);
  dispatchEvent(new Event("panechange"));
}

function setUpDivider(divider, widths) {
  const { side } = divider.dataset, other = { left: "right", right: "left" }[side];
  const resize = (width) => {
    widths[side] = Math.max(NARROWEST, Math.min(width, 100 - NARROWEST - (widths[other] ?? 0)));
    root.style.setProperty(`--${side}`, `${widths[side]}%`);
    divider.setAttribute("aria-valuenow", Math.round(widths[side]));
  };
  const save = () => saveRecord("panes", widths);
  resize(widths[side]);
  divider.addEventListener("pointerdown", (event) => divider.setPointerCapture(event.pointerId));
  divider.addEventListener("pointermove", ({ pointerId, clientX, clientY }) => {
    if (!divider.hasPointerCapture(pointerId)) return;
    const { width, height, bottom } = divider.parentElement.getBoundingClientRect();
    resize(100 * { left: clientX / width, right: 1 - clientX / width, bottom: (bottom - clientY) / height }[side]);
  });
  divider.addEventListener("pointerup", save);
  divider.addEventListener("keydown", ({ key }) => {
    const direction = { ArrowLeft: -1, ArrowUp: -1, ArrowRight: 1, ArrowDown: 1 }[key];
    if (!direction) return;
    resize(widths[side] + KEY_STEP * (side === "left" ? direction : -direction));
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
  const saved = loadRecord("panes");
  const widths = Object.fromEntries(Object.entries(WIDTHS).map(([side, width]) => [side, Number.isFinite(saved?.[side]) ? saved[side] : width]));
  for (const divider of document.querySelectorAll(".divider")) setUpDivider(divider, widths);
  for (const tab of paneTabs) tab.addEventListener("click", () => showPane(tab.dataset.pane));
  showPane("step");
  const menu = byId("menu");
  addEventListener("click", ({ target }) => menu.setAttribute("aria-expanded", target === menu && menu.getAttribute("aria-expanded") === "false"));
  applyTheme(savedMode());
  prefersDark.addEventListener("change", () => applyTheme(savedMode()));
  byId("theme").addEventListener("click", switchTheme);
}
