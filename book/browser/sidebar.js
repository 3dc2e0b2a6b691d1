// The sidebar's parts that depend on the reader: the progress in each lab, and the scroll position.
import { showPageProgress } from "./progress.js";
import { workspaces } from "./records.js";

export function setUpSidebar() {
  document.querySelectorAll(".page-progress").forEach((container) => showPageProgress(container, workspaces));
  // The theme restores the previous page's scroll position, which may hide this page's link.
  addEventListener("load", () => {
    const current = document.querySelector(".bd-docs-nav a.active");
    const sidebar = current?.closest(".bd-sidebar");
    if (!current || !sidebar) return;
    const { top, bottom } = current.getBoundingClientRect();
    if (top < 0 || bottom > innerHeight) sidebar.scrollTop += top - innerHeight / 2;
  });
}
