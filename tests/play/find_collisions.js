// Return the parts of actors that cover each other, and those that leave the stage.
() => {
  const stage = document.querySelector(".play-stage").getBoundingClientRect();
  const parts = document.querySelectorAll(".play-disc, .play-status, .play-card .play-chip, .play-actions > *");
  const boxes = [...parts].filter((each) => each.checkVisibility()).map((each) => [each.ariaLabel ?? each.textContent, each.getBoundingClientRect()]);
  const overlap = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 1 && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 1;
  // The stage has padding at its sides, and a gap above and below it.
  const isOutside = (a) => a.left < stage.left - 10 || a.right > stage.right + 10 || a.top < stage.top - 6 || a.bottom > stage.bottom + 6;
  return boxes.flatMap(([name, box], n) => [
    ...(isOutside(box) ? [name] : []),
    ...boxes.slice(0, n).filter(([, other]) => overlap(box, other)).map(([other]) => `${name} / ${other}`),
  ]);
};
