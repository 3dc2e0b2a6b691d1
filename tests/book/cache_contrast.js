// Make axe compute the contrast of each combination of styles only once, instead of once per element.
// A page repeats a few dozen combinations thousands of times, which would take most of its audit.
() => {
  const PROPERTIES = [
    "color", "backgroundColor", "backgroundImage", "opacity", "fontSize", "fontWeight", "textShadow",
    "mixBlendMode", "webkitTextFillColor", "webkitTextStroke",
  ];
  const numbers = new Map(), passed = new Set();

  // Return a number for the styles of an element and all its ancestors. An element outside the normal
  // flow gets a number of its own, because any other element may be behind it.
  function appearance(node) {
    if (!node) return -1;
    if (!numbers.has(node)) {
      const style = getComputedStyle(node), values = PROPERTIES.map((name) => style[name]);
      const isPlaced = /absolute|fixed|sticky/.test(style.position) || style.transform !== "none";
      const key = [appearance(node.parentElement), node.tagName, node.getAttribute("class"), ...values].join("|");
      if (!numbers.has(key)) numbers.set(key, numbers.size);
      numbers.set(node, isPlaced ? numbers.size : numbers.get(key));
    }
    return numbers.get(node);
  }

  const check = axe._audit.checks["color-contrast"];
  check.uncached ??= check.evaluate;
  check.evaluate = function (node, ...rest) {
    if (passed.has(appearance(node))) return true;
    const result = check.uncached.call(this, node, ...rest);
    if (result === true && axe.commons.dom.isVisibleOnScreen(node)) passed.add(appearance(node));
    return result;
  };
}
