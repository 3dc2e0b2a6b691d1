// The records that marks.py wrote into the page during the build.
const marked = (selector) =>
  new Map([...document.querySelectorAll(selector)].map((mark) => [mark.nextElementSibling, JSON.parse(mark.dataset.record)]));
const needs = marked(".cell-needs");

// `workspaces` describes the labs' workspaces; `editors` has the address at which each file is edited.
export const { workspaces, editors } = JSON.parse(document.getElementById("lab-index").textContent);
export const checks = marked(".lab-check");
export const explorations = marked(".lab-explore");
export const stubBlocks = new Map(
  [...document.querySelectorAll(".lab-file")].map((mark) => [mark.dataset.file, mark.nextElementSibling]),
);
export const executed = [...needs.keys()]; // the cells that ran during the build
export const recordOf = (cell) => needs.get(cell);
export const codeOf = (cell) => cell.querySelector(".cell_input pre")?.textContent.trim() ?? "";
export const labFiles = (cell) => recordOf(cell).needs.filter((need) => need.endsWith(".py"));
export const labOf = (file) => file.split("/")[0];
