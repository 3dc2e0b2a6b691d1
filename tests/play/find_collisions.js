// Return the parts of actors and of the action bar that cover each other, leave their place or are cut off.
() => {
  const parts = document.querySelectorAll(".play-disc, .play-status, .play-card .play-chip, .play-actions :is(.play-subject, button, input)");
  const boxes = [...parts].filter((each) => each.checkVisibility()).map((each) => [each.ariaLabel ?? each.textContent, each.getBoundingClientRect(), each]);
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  // The stage has padding at its sides, and a gap above and below it.
  const isOutside = (a, b) => a.left < b.left - 10 || a.right > b.right + 10 || a.top < b.top - 6 || a.bottom > b.bottom + 6;
  const isCut = (part) => part.matches(".play-status, .play-subject, .play-button") && (part.scrollWidth > part.clientWidth || part.scrollHeight > part.clientHeight + 1);
  return boxes.flatMap(([name, box, part], n) => [
    ...(isOutside(box, part.closest(".play-stage, .play-actions").getBoundingClientRect()) || isCut(part) ? [name] : []),
    ...boxes.slice(0, n).filter(([, other]) => overlap(box, other)).map(([other]) => `${name} / ${other}`),
  ]);
};
