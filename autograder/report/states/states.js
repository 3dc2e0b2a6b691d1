// Shows the nodes' recorded state in a diagram or a log page: pinned fields under each node's name, and an inspector
// with the selected step and all fields. page_data.py builds the data. Its text is untrusted, and becomes only text nodes.
{
  const make = htmlElement;
  const PART = 1, LISTED = 3; // kinds of version
  const EXIT = 2; // how a step ends its process: 0 is not at all, and 1 is a crash
  const MAX_CHANGES = 40, NARROW_BOX = 125, CHAR_WIDTH = 7.3; // changes per step, pixels, pixels

  const button = (key, onclick, attributes, ...children) => make("button", { type: "button", "data-key": key, onclick, ...attributes }, ...children);
  const seconds = (step) => `${(step.begin / 1e6).toFixed(6)} s`;

  class Field {
    constructor(id, [parent, name, ...numbers], fields, texts) {
      Object.assign(this, { id, parent: fields[parent], name: texts[name], children: [], versions: [] });
      for (let n = 0; n < numbers.length; n += 4) {
        this.versions.push({ step: numbers[n], text: texts[numbers[n + 1]], kind: numbers[n + 2], line: texts[numbers[n + 3]] });
      }
      const isItem = this.name.startsWith("["), isTop = !this.parent?.parent;
      this.owner = this.parent?.owner ?? this.name;
      this.path = isTop ? this.name : `${this.parent.path}${isItem ? "" : "."}${this.name}`;
      this.label = isItem && !isTop ? this.parent.label + this.name : this.name.replace(/^_+/, "");
      this.parent?.children.push(this);
    }

    // Return the index of the latest version after a step, or -1.
    indexAt(step) { return lastAtOrBefore(this.versions, "step", step); }

    at(step) { return this.versions[this.indexAt(step)]; }

    text(step) { return this.at(step)?.text ?? null; }

    differs(one, other) { return this.text(one) !== this.text(other) || this.children.some((child) => child.differs(one, other)); }

    get isSection() { return this.parent && !this.versions.length; } // timers, tasks or the disk
  }

  // `page` has `panel` (the inspector's element), `boxes()` (pairs of a node's ID and the element for its pinned fields),
  // `selectRow(row)`, and optionally `ran` (an element for the code that ran).
  class StateView {
    constructor(data, page) {
      Object.assign(this, { data, page, fields: [], byPath: new Map(), pins: new Set(data.pins), toggled: new Set() });
      const { texts } = data;
      this.steps = data.steps.map(([node, begin, ran, end]) => ({ node: texts[node], begin, ran: texts[ran], isDown: end > 0, isExit: end === EXIT, listed: [] }));
      const latest = new Map(); // by node. A restart is compared with the step before the crash.
      this.steps.forEach((step, n) => {
        const previous = latest.get(step.node);
        step.isRestart = Boolean(this.steps[previous]?.isDown);
        step.baseline = (step.isRestart ? previous : n) - 1;
        latest.set(step.node, n);
      });
      for (const encoded of data.fields) {
        const field = new Field(this.fields.length, encoded, this.fields, texts);
        this.fields.push(field);
        if (field.parent) this.byPath.set(`${field.owner}\n${field.path}`, field);
        for (const { step, kind } of field.versions) if (kind === LISTED) this.steps[step].listed.push(field);
      }
      this.owners = new Map(this.fields.filter((field) => !field.parent).map((field) => [field.name, field]));
      this.owner = data.focus || this.owners.keys().next().value;
      this.followed = null; // the field whose changes Earlier and Later go through
      this.parts = ["step", "bar", "tabs", "tree"].map((name) => make("div", { class: `state-${name}` }));
      this.parts[0].tabIndex = 0;
      if (!data.isFigure) page.panel.replaceChildren(make("div", { class: "state-inspector", role: "group", "aria-label": "The nodes' state" }, ...this.parts));
    }

    // Show the state after a row, or after the last step if `row` is null.
    showRow(row) {
      if (this.isJumping) return;
      const { rows } = this.data, last = this.steps.length - 1;
      this.isAtEnd = row === null;
      if (row === null) this.show(last, -1, last);
      else this.show(rows[2 * row], rows[2 * row + 1], row && rows[2 * row - 2] >= 0 ? rows[2 * row - 2] : rows[2 * row]);
    }

    // Show the state after the step `cursor`. Highlight the changes of `step`, and all changes after the step `since`.
    show(cursor, step, since) {
      Object.assign(this, { cursor, step, since });
      const { node, listed } = this.steps[step] ?? {};
      if (node && this.data.processes[this.owner] !== node) this.owner = listed[0]?.owner ?? node;
      this.draw();
    }

    // ---- actions ----

    // Go to the change of a field before (-1) or after (1) the selected step. With 0, go to the one that gave it its value.
    follow(field, direction) {
      const index = this.change(field, direction);
      [this.followed, this.owner] = [field, field.owner];
      if (index < 0) return this.draw();
      const { step } = field.versions[index], { rows } = this.data;
      let nearest = -1;
      for (let row = 0; row < rows.length / 2 && rows[2 * nearest + 1] !== step; row++) {
        if (rows[2 * row + 1] === step || (rows[2 * row] >= 0 && rows[2 * row] <= step)) nearest = row;
      }
      this.isJumping = true;
      if (nearest >= 0) this.page.selectRow(nearest);
      this.isJumping = false;
      this.show(step, step, step);
    }

    change(field, direction) {
      const index = field.indexAt(this.cursor), isHere = field.versions[index]?.step === this.step;
      const wanted = direction > 0 ? index + 1 : index - (isHere && direction ? 1 : 0);
      return this.cursor >= 0 && wanted < field.versions.length ? wanted : -1;
    }

    toggle(set, item) {
      if (!set.delete(item)) set.add(item);
      this.draw();
    }

    // ---- drawing ----

    draw() {
      const focused = document.activeElement, key = focused?.dataset?.key, scope = focused?.closest(".run-fields, .state-inspector");
      for (const [id, element] of this.page.boxes()) this.drawBox(id, element);
      if (this.data.isFigure) return;
      const ran = this.steps[this.step]?.ran.split("\n")[0], hasState = this.cursor >= this.data.first;
      this.page.ran?.replaceChildren(...withCodeLinks(ran ? `ran ${ran}` : ""));
      const content = [this.describeStep(hasState), this.bar(), this.tabs(), hasState ? [this.list(this.owners.get(this.owner)), ...this.note()] : []];
      this.parts.forEach((part, n) => part.replaceChildren(...content[n]));
      if (key) scope?.querySelector(`[data-key="${key}"]`)?.focus({ preventScroll: true });
    }

    isChanged(field) {
      const version = field.at(this.cursor);
      if (!version || (version.step !== this.step && version.step <= this.since) || field.indexAt(this.cursor) === 0) return false;
      const { isRestart, baseline } = this.steps[version.step];
      return !isRestart || field.differs(baseline, version.step);
    }

    lastStep(id) {
      const node = this.data.processes[id];
      return this.steps.findLast((step, n) => n <= this.cursor && step.node === node);
    }

    drawBox(id, element) {
      const pinned = [...this.pins].map((path) => this.byPath.get(`${id}\n${path}`)).filter(Boolean), { isFigure } = this.data;
      const width = element.clientWidth, isNarrow = !isFigure && width < NARROW_BOX, isDown = pinned.length && this.lastStep(id)?.isDown;
      element.classList.toggle("narrow", isNarrow);
      element.classList.toggle("tall", isFigure);
      element.replaceChildren(...pinned.map((field) => {
        const text = (this.cursor >= this.data.first && field.text(this.cursor)) || (isDown ? "down" : "–");
        const isChanged = this.isChanged(field) && !isDown, old = isChanged && field.text(this.steps[field.at(this.cursor).step].baseline);
        const room = width / CHAR_WIDTH - (isNarrow ? 0 : field.label.length + 1), both = `${old} → ${text}`;
        const shown = old && both.length <= room ? both : isFigure || text.length <= room ? text : this.brief(field, text, room);
        const attributes = { class: isChanged ? "changed" : "", title: `${field.path} = ${text}` }, content = [make("i", {}, field.label), make("span", {}, shown)];
        return isFigure ? make("div", attributes, ...content) : button(`b${field.id}`, () => this.follow(field, 0), { tabindex: -1, ...attributes }, ...content);
      }));
    }

    // Shorten a value that does not fit: leave out quotes and spaces, or else count a collection's items.
    brief(field, text, room) {
      const dense = text.replace(/'|(?<=[,:]) /g, ""), items = field.children.filter((child) => child.text(this.cursor) !== null);
      if (dense.length <= room || !items[0]?.name.startsWith("[")) return dense;
      const count = text[0] === "{" ? items.length : Math.max(...items.map((item) => Number(item.name.slice(1, -1)) + 1));
      return `${count}${text[0] === "{" && count >= 100 ? "+" : ""} item${count === 1 ? "" : "s"}`;
    }

    describeStep(hasState) {
      const step = this.steps[this.step], note = (text) => make("p", { class: "state-note" }, text);
      const omitted = `State before ${seconds(this.steps[this.data.first])} is not on this page. To see more, add --pictures DIR or --state-at TIME to the repeat command.`;
      if (!step && this.isAtEnd) return [note("This is the state at the end of the run. Select an event to see the state after it.")];
      if (!step) return [note(hasState ? "None of your code ran for this event. The state after it is below." : this.data.first ? omitted : "No state is recorded for this event.")];
      // The selected field comes first, and then the changes by the student's own code.
      const isFollowed = (field) => Boolean(field) && (field === this.followed || isFollowed(field.parent));
      const rank = (field) => 2 * isFollowed(field) + Boolean(field.at(this.step).line);
      const changes = step.listed.toSorted((a, b) => rank(b) - rank(a)).slice(0, MAX_CHANGES).map((field) => {
        const { text, line } = field.at(this.step), old = field.text(step.baseline);
        const value = text === null ? `removed (was ${old})` : old === null ? `= ${text}` : `${old} → ${text}`;
        const name = `${field.owner === step.node ? "" : `${field.owner}.`}${field.label}`;
        return make("li", {}, button(`c${field.id}`, () => this.follow(field, 0), { class: "changed", title: field.path }, make("b", {}, name), ` ${value}`), ...(line ? [make("i", {}, ...withCodeLinks(line))] : []));
      });
      const more = step.listed.length - changes.length, ran = step.ran ? ` ran ${step.ran.split("\n").map((name) => name.replace(/, (.*)/, " ($1)")).join(", ")}` : "";
      const ended = step.isExit ? " exited." : " went down, and lost its memory.";
      const previousEnd = this.steps[step.baseline + 1].isExit ? "exit" : "crash";
      return [
        make("p", {}, make("span", { class: "state-title" }, `${step.node} at ${seconds(step)}`), ...withCodeLinks(step.isDown ? ended : step.isRestart ? ` restarted${ran && ` and${ran}`}. Old values are from before the ${previousEnd}.` : ran)),
        make("ul", {}, ...changes), ...(more ? [note(`And ${more} more changes.`)] : changes.length || step.isDown ? [] : [note("No field changed.")]),
        ...(hasState ? [] : [note(omitted)]),
      ];
    }

    bar() {
      const field = this.followed;
      if (!field) return [make("span", {}, "Select a field to go to its last change.")];
      const go = (label, direction) => button(`go${direction}`, () => this.follow(field, direction), { "aria-disabled": this.change(field, direction) < 0 }, label);
      return [go("◂ Earlier", -1), go("Later ▸", 1), make("span", { title: field.path }, `change of ${field.owner}'s ${field.label}`)];
    }

    tabs() {
      return [...this.owners.values()].map(({ id, name }) => button(`t${id}`, () => { this.owner = name; this.draw(); }, { "aria-pressed": name === this.owner }, name));
    }

    note() {
      const timers = this.owners.get(this.data.processes[this.owner])?.children.find((field) => field.name === "(timers)");
      const hasTimer = timers?.children.some((field) => field.text(this.cursor) !== null);
      const { isDown, isExit } = this.lastStep(this.owner) ?? {};
      const status = isExit ? "has exited. These are its last recorded values" : "is down";
      const text = isDown ? `${this.owner} ${status}.` : hasTimer ? "" : "No timer is pending.";
      return [text, this.data.notice].filter(Boolean).map((each) => make("p", { class: "state-note" }, each));
    }

    existing(field) {
      const children = field.children.filter((child) => (child.isSection ? this.existing(child).length : child.text(this.cursor) !== null));
      const order = (child) => (child.isSection ? 2 ** 40 : Number(/^\[(?:byte )?(\d+)\]$/.exec(child.name)?.[1] ?? 0));
      return children.sort((a, b) => order(a) - order(b));
    }

    list(parent) {
      return make("ul", {}, ...(parent ? this.existing(parent) : []).map((field) => {
        const isGroup = field.isSection || field.at(this.cursor).kind === PART, { id, path } = field;
        const canOpen = this.existing(field).length > 0, isOpen = canOpen && isGroup !== this.toggled.has(path), isPinned = this.pins.has(path);
        const name = field.isSection ? field.name.slice(1, -1) : field.name, text = field.isSection ? "" : `${isGroup || field.parent.isSection ? ":" : " ="} ${field.text(this.cursor)}`;
        const opener = canOpen ? button(`o${id}`, () => this.toggle(this.toggled, path), { class: "state-open", "aria-expanded": isOpen, "aria-label": `Items of ${name}` }, isOpen ? "▾" : "▸") : make("span");
        const value = isGroup ? make("span", { class: "state-value" }, make("b", {}, name), make("i", {}, text))
          : button(`f${id}`, () => this.follow(field, 0), { class: `state-value${this.isChanged(field) ? " changed" : ""}` }, make("i", {}, name), text);
        const pin = isGroup ? [] : [button(`p${id}`, () => this.toggle(this.pins, path), { class: "state-pin", "aria-pressed": isPinned, "aria-label": `Pin ${name}` }, isPinned ? "unpin" : "pin")];
        return make("li", {}, make("div", { class: `state-row${field === this.followed ? " followed" : ""}` }, opener, value, ...pin), ...(isOpen ? [this.list(field)] : []));
      }));
    }
  }

  window.StateView = StateView; // for log.js

  for (const figure of document.querySelectorAll("figure.run-picture[data-live]")) {
    const { diagram } = figure, data = diagram?.data.states;
    if (!data?.steps.length || figure.states) continue;
    figure.states = new StateView(data, {
      panel: figure.querySelector(".run-state"), ran: figure.querySelector(".run-ran"), selectRow: (row) => diagram.selectRow(row),
      boxes: () => [...figure.querySelectorAll(".run-box")].map((box) => [data.lanes[box.dataset.lane], box.querySelector(".run-fields")]),
    });
    figure.addEventListener("run-select", () => figure.states.showRow(diagram.cursor));
    figure.states.showRow(diagram.cursor);
  }
}
