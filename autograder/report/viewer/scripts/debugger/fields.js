// A node's fields at the cursor, with the history of its numbers and the differences after a restart.
/** @import { Execution } from "./execution.js" */
/** @import { Field, Navigation, Version, Visit } from "./types.js" */
import { formatTime, make, makeButton, setAttributes } from "../html.js";
import { FieldKind, StepKind, versionAt } from "./execution.js";
import { History, isNumber } from "./history.js";
import { makeLink, shorten } from "./values.js";

const MAX_INLINE = 4; // numbers in a dictionary that is shown as one row for each, like `next_index`
const MAX_OWNERS = 8; // that get a button each; more get a menu

/** @type {(field: Field) => boolean} */
const isSection = ({ versions }) => !versions.length; // the timers, the tasks or the disk

/** @type {(root: Field) => boolean} */
const hasFields = ({ children }) => children.some((each) => !isSection(each));

/**
 * Return a node or a client. For a process without fields of its own, return its first client.
 * @type {(execution: Execution, node: string) => string}
 */
export function firstOwnerIn({ owners, code }, node) {
  const ids = [...owners].filter(([id, root]) => code.processes[id] === node && hasFields(root)).map(([id]) => id);
  return ids.includes(node) ? node : ids[0] ?? node;
}

/** @type {(field: Field, visit: Visit) => Field[]} */
function existing({ children }, visit) {
  /** @type {(field: Field) => number} */
  const order = (field) => (isSection(field) ? 2 ** 40 : Number(/^\[(?:byte )?(\d+)\]$/.exec(field.name)?.[1] ?? 0));
  const exists = children.filter((each) => (isSection(each) ? existing(each, visit).length : (versionAt(each, visit)?.text ?? null) !== null));
  return exists.sort((a, b) => order(a) - order(b));
}

/**
 * Return the fields of a node and of its parts.
 * @type {(field: Field, visit: Visit) => Field[]}
 */
const flattened = (field, visit) => existing(field, visit).flatMap((each) => (versionAt(each, visit)?.kind === FieldKind.PART ? flattened(each, visit) : [each]));

/**
 * Rank numbers that change first, and constants last. The rank does not depend on the cursor, so the rows stay in place.
 * @type {(field: Field) => number}
 */
function interest(field) {
  const values = new Set(field.versions.flatMap(({ text, kind }) => (text === null || kind !== FieldKind.VALUE ? [] : [text])));
  return values.size < 2 ? 0 : [field, ...field.children.slice(0, 1)].some(History.suits) ? 2 : 1;
}

export class Fields {
  /** @param {(owner: string) => void} selectOwner */
  constructor(selectOwner) {
    this.selectOwner = selectOwner;
    this.element = setAttributes(make("div", "debug-fields"), { role: "group", "aria-label": "Fields", tabindex: -1 });
    /** @type {Set<string>} The paths of the fields that the reader has unfolded. */
    this.unfolded = new Set();
    /** @type {WeakMap<Field, History>} */
    this.histories = new WeakMap();
    this.prefix = "";
    this.redraw = () => {};
  }

  /** @type {(execution: Execution, navigation: Navigation, owner: string, visit: Visit) => void} */
  draw(execution, navigation, owner, visit) {
    this.redraw = () => this.draw(execution, navigation, owner, visit);
    const focused = /** @type {HTMLElement | null} */ (document.activeElement), hadFocus = this.element.contains(focused);
    const node = execution.code.processes[owner], root = execution.owners.get(owner), process = execution.owners.get(node);
    const values = root ? flattened(root, visit).filter((each) => !isSection(each)).sort((a, b) => interest(b) - interest(a)) : [];
    const sections = process ? existing(process, visit).filter(isSection) : [];
    // A Raft runs inside the suite's server, and its author knows `_log` better than `raft._log`.
    const [part, ...otherParts] = new Set(values.map(({ path }) => /^[^.]*\./.exec(path)?.[0] ?? ""));
    this.prefix = otherParts.length ? "" : part ?? "";
    const rows = [...values, ...sections].flatMap((field) => this.drawField(field, this.nameOf(field), 0, visit, execution, navigation));
    this.element.replaceChildren(
      make("div", "debug-bar", ...this.drawOwners(execution, owner), make("span", "debug-quiet", this.describe(execution, node, visit, values.length))),
      ...this.drawRestart(execution, navigation, node, root, visit),
      make("div", "debug-grid", ...rows),
    );
    if (!hadFocus) return;
    const same = [...this.element.querySelectorAll("button, select")].find((each) => /** @type {HTMLElement} */ (each).title === focused?.title);
    /** @type {HTMLElement} */ (same ?? this.element).focus({ preventScroll: true });
  }

  /** @param {Field} field */
  nameOf({ path }) {
    return (path.startsWith(this.prefix) ? path.slice(this.prefix.length) : path).replace(/^\((\w+)\)/, "$1");
  }

  /** @type {(execution: Execution, owner: string) => HTMLElement[]} */
  drawOwners({ owners }, owner) {
    const ids = [...owners].filter(([id, root]) => hasFields(root) || id === owner).map(([id]) => id);
    if (ids.length <= MAX_OWNERS) {
      return ids.map((id) => setAttributes(makeButton(id, () => this.selectOwner(id), "debug-button"), { "aria-pressed": id === owner, title: `Show ${id}` }));
    }
    const menu = setAttributes(make("select", "debug-button", ...ids.map((id) => make("option", "", id))), { title: "Node" });
    menu.selectedIndex = ids.indexOf(owner);
    menu.onchange = () => this.selectOwner(ids[menu.selectedIndex]);
    return [menu];
  }

  /** @type {(execution: Execution, node: string, visit: Visit, count: number) => string} */
  describe({ steps }, node, visit, count) {
    const kind = steps.findLast((step) => step.index <= visit.step.index && step.node === node)?.kind;
    if (kind === StepKind.CRASHES) return `${node} is down, and has lost its memory.`;
    if (kind === StepKind.EXITS) return `${node} has exited. These are its last values.`;
    return count ? "Select a field to go to the line that last changed it." : "It has no fields at this point.";
  }

  /** @type {(field: Field, name: string, depth: number, visit: Visit, execution: Execution, navigation: Navigation) => HTMLElement[]} */
  drawField(field, name, depth, visit, execution, navigation) {
    const version = versionAt(field, visit), children = existing(field, visit);
    const isInline = version?.text?.startsWith("{") && children.length && children.length <= MAX_INLINE && children.every((each) => isNumber(versionAt(each, visit)?.text));
    if (isInline) return children.flatMap((each) => this.drawField(each, name + each.name, depth, visit, execution, navigation));
    const isOpen = this.unfolded.has(field.path), previous = version && field.versions.findLast(({ step }) => step < version.step);
    const isNew = version?.step === visit.step.index && version.kind === FieldKind.VALUE;
    /** @type {(change: Version) => void} */
    const go = (change) => navigation.toOrigin(change.link, `${this.nameOf(field)} became ${shorten(change.text)}`);
    // At the line that made a change, the link goes on to the change before it.
    const target = version?.link === visit.index ? previous : version;
    const label = target && target.link >= 0 ? makeLink(name, `Go to the last change of ${this.nameOf(field)}`, () => go(target)) : name;
    const opener = children.length ? [this.makeOpener(field, name, isOpen)] : [];
    const heading = make("span", "debug-name", label, ...opener);
    heading.style.setProperty("--depth", String(depth));
    const text = version?.text ?? "", both = isNew && previous?.text && previous.text.length + text.length < 40 ? `${previous.text} → ${text}` : text;
    const cells = [heading, Object.assign(make("span", `debug-text ${isNew ? "is-change" : ""} ${isOpen || !children.length ? "is-whole" : ""}`, both), { title: text })];
    if (isNumber(text) && History.suits(field)) {
      if (!this.histories.has(field)) this.histories.set(field, new History(field, execution, go));
      cells.push(/** @type {any} */ (this.histories.get(field)?.at(visit.step.index)));
    }
    const inner = isOpen ? children.flatMap((each) => this.drawField(each, each.name, depth + 1, visit, execution, navigation)) : [];
    return [make("div", "debug-field", ...cells), ...inner];
  }

  /** @type {(field: Field, name: string, isOpen: boolean) => HTMLElement} */
  makeOpener({ path }, name, isOpen) {
    const button = makeButton(isOpen ? "▾" : "▸", () => {
      if (!this.unfolded.delete(path)) this.unfolded.add(path);
      this.redraw();
    }, "debug-opener");
    return setAttributes(button, { "aria-expanded": isOpen, "aria-label": `Items of ${name}`, title: `Items of ${path}` });
  }

  /**
   * List the fields that differed after the node's latest restart, with links to both values.
   * @type {(execution: Execution, navigation: Navigation, node: string, root: Field | undefined, visit: Visit) => HTMLElement[]}
   */
  drawRestart({ steps, code }, navigation, node, root, visit) {
    const own = steps.filter((step) => step.index <= visit.step.index && step.node === node && step.kind), [crash, restart] = own.slice(-2);
    if (!root || restart?.kind !== StepKind.RESTARTS || !crash.index || crash.begin < code.begin) return [];
    const before = steps[crash.index - 1].visits[0], after = restart.visits[0];
    const files = root.children.find(({ name }) => name === "(disk)")?.children ?? [];
    const differences = [...new Set([before, after].flatMap((each) => flattened(root, each))), ...files].flatMap((field) => {
      const [old, now] = [before, after].map((each) => versionAt(field, each)), name = this.nameOf(field);
      if (!old?.text || (old.kind !== FieldKind.VALUE && !files.includes(field)) || old.text === now?.text) return [];
      /** @type {(version: Version | undefined, when: string) => HTMLElement | string} */
      const link = (version, when) => (version?.text && version.link >= 0
        ? makeLink(shorten(version.text), `Go to where ${name} got its value ${when}`, () => navigation.toOrigin(version.link, `${when}, ${name} became ${shorten(version.text)}`))
        : shorten(version?.text ?? null));
      return [make("li", "", make("b", "", name), " ", link(old, "before the restart"), " → ", link(now, "at the restart"))];
    });
    const count = differences.length === 1 ? "1 field or file" : `${differences.length || "No"} fields or files`;
    const summary = make("summary", "", `${node} restarted at ${formatTime(restart.begin)}. ${count} came back different.`);
    const details = make("details", "debug-restart", summary, make("ul", "", ...differences));
    details.open = visit.step === restart || this.unfolded.has("(restart)");
    summary.onclick = () => (details.open ? this.unfolded.delete("(restart)") : this.unfolded.add("(restart)"));
    return [details];
  }
}
