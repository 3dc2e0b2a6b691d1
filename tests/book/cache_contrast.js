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

  // Apply a rule only to the nodes for which `mayFail` is true. It receives the rule's own filter.
  function narrow(id, mayFail) {
    const rule = axe._audit.rules.find((each) => each.id === id);
    rule.original ??= rule.matches;
    rule.matches = (node, virtual, context) => mayFail({
      node,
      matches: () => rule.original(node, virtual, context),
      resultOf: (check) => axe._audit.checks[check].runSync(virtual, {}, context).result,
    });
  }

  narrow("color-contrast", ({ node, matches, resultOf }) => {
    if (passed.has(appearance(node)) || !matches()) return false;
    const result = resultOf("color-contrast"); // undefined if axe cannot decide, which is no violation
    if (result === true && axe.commons.dom.isVisibleOnScreen(node)) passed.add(appearance(node));
    return result !== true && result !== undefined;
  });
  // An underlined link passes this rule whatever its contrast with the text around it.
  narrow("link-in-text-block", ({ matches, resultOf }) => matches() && !resultOf("link-in-text-block-style"));
}
