// Opens the fold that a link leads to: the folds around its target, or the handout below its heading.

function openTarget() {
  const target = document.getElementById(location.hash.slice(1));
  const section = target?.matches("section > span:empty") ? target.parentElement : target; // a label is such a span
  const handout = section?.querySelector(":scope > details.handout");
  const closed = () => (handout ?? target)?.closest("details:not([open])");
  if (!closed()) return;
  for (let fold = closed(); fold; fold = closed()) fold.toggleAttribute("open", true);
  target?.scrollIntoView();
}

export function openLinkedFolds() {
  openTarget();
  addEventListener("hashchange", openTarget);
  // A link to the current address causes no such event.
  addEventListener("click", ({ target }) => target instanceof Element && target.closest("a")?.href === location.href && openTarget());
}
