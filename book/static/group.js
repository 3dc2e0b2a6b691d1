// Plays Raft group figures. Every message and state was recorded on real servers (see book/figures/group.py), so this
// script contains no Raft logic: it follows the edges of the recording and draws its moments.
(() => {
  "use strict";

  const SERVERS = ["n1", "n2", "n3", "n4", "n5"], CUSTOMERS = ["Ann", "Bob"], MINORITY = 2, PARTITION = 5;
  // Positions, in percent of the stage.
  const AT = { n1: [19, 45], n2: [30, 77], n3: [50, 23], n4: [81, 45], n5: [70, 77], Ann: [11, 8], Bob: [89, 8] };
  const CUT = [[27, 1], [52, 99]];
  const LABELS = { buy: "12A?", granted: "12A ✓", refused: "sold", request_vote: "vote?", vote: "yes", reject: "no" };
  const STATUS = { "": "", waiting: "no reply yet", granted: "has a ticket", refused: "refused" };
  const ROUND = 1300, PER_WORD = 190; // milliseconds; a round lasts long enough to read its caption
  const STILL = 0.65; // how far along its way a message is in a still picture
  const HINT = "Click a server to crash it. A dashed sale is not committed yet.";
  const NO_MORE = "A run has up to three crashes, or a partition and a crash. Start over to try others.";
  const reducedMotion = matchMedia("(prefers-reduced-motion: reduce)");

  function make(name, className, ...children) {
    const element = Object.assign(document.createElement(name), { className });
    element.append(...children);
    return element;
  }

  function button(className, onclick, ...children) {
    return Object.assign(make("button", className, ...children), { type: "button", onclick });
  }

  function place(element, [x, y]) {
    Object.assign(element.style, { left: `${x}%`, top: `${y}%` });
    return element;
  }

  function line(className, from, to) {
    const element = document.createElementNS("http://www.w3.org/2000/svg", "line");
    element.setAttribute("class", className);
    return stretch(element, from, to);
  }

  function stretch(element, [x1, y1], [x2, y2]) {
    for (const [key, value] of Object.entries({ x1, y1, x2, y2 })) element.setAttribute(key, `${value}%`);
    return element;
  }

  // Return the fraction of the way between two servers at which the partition is, or Infinity if they are on one side.
  function crossing(src, dest) {
    const [[x1, y1], [x2, y2]] = CUT, side = ([x, y]) => (x - x1) * (y2 - y1) - (y - y1) * (x2 - x1);
    const a = side(AT[src]), b = side(AT[dest]);
    return a * b < 0 && SERVERS.includes(src) && SERVERS.includes(dest) ? a / (a - b) : Infinity;
  }

  async function inflate(base64) {
    const bytes = Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
    return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"))).json();
  }

  // One path through the recording. It only moves forward, and it translates places into names.
  class Run {
    constructor(recording) {
      Object.assign(this, { recording, index: 0, order: [...SERVERS], crashed: new Set() });
    }

    get moment() {
      const { values, moments } = this.recording, [servers, packets, rest, caption, next, ...faults] = moments[this.index];
      const names = [...this.order, ...CUSTOMERS], [customers, owner, isCut] = values[rest];
      return {
        servers: Object.fromEntries(values[servers].map((n, at) => [names[at], values[n]])),
        packets: values[packets].map((n) => values[n]).map(([src, dest, kind, label]) => ({ src: names[src], dest: names[dest], kind, label })),
        caption: values[caption], customers, owner, isCut, next, faults,
      };
    }

    named(words) {
      return words.replace(/\{(\d)\}/g, (_, at) => this.order[at]);
    }

    // Return the edge that crashes the server `name`, or without a name, the edge of the partition.
    edge(name) {
      return this.moment.faults[name ? this.order.indexOf(name) : PARTITION];
    }

    inject(name) {
      this.index += this.edge(name);
      if (!name) return;
      this.crashed.add(name);
      const movable = this.order.splice(this.crashed.size < 2 ? MINORITY : 0);
      this.order.push(...movable.sort((a, b) => this.crashed.has(a) - this.crashed.has(b)));
    }

    step() {
      const { next, caption: [words, isAnswer] } = this.moment;
      this.index += next;
      return [this.named(words), isAnswer];
    }
  }

  class Group {
    // The figure takes its final size at once, so that the page does not shift while the recording is decompressed.
    constructor(figure) {
      this.build(figure.querySelector(".group-live"));
      this.play(!reducedMotion.matches);
      figure.setAttribute("data-live", "");
      figure.inert = true;
      inflate(figure.querySelector(".group-data").textContent).then((recording) => this.start(figure, recording));
    }

    start(figure, recording) {
      this.recording = recording;
      this.startOver();
      figure.inert = false;
      reducedMotion.addEventListener("change", () => reducedMotion.matches && this.play(false));
      // Time stands still off screen, so that the reader misses nothing.
      new IntersectionObserver((changes) => {
        this.isVisible = changes.at(-1).intersectionRatio >= 0.5;
        this.schedule();
      }, { threshold: 0.5 }).observe(this.stage);
      // Announce captions only to a reader who is using the figure.
      figure.addEventListener("focusin", () => this.caption.setAttribute("aria-live", "polite"));
      figure.addEventListener("focusout", () => this.caption.setAttribute("aria-live", "off"));
    }

    build(container) {
      const wires = document.createElementNS("http://www.w3.org/2000/svg", "svg");
      this.trails = document.createElementNS(wires.namespaceURI, "g");
      const links = SERVERS.flatMap((a, n) => SERVERS.slice(0, n).map((b) => line(crossing(a, b) < 1 ? "group-link crosses" : "group-link", AT[a], AT[b])));
      wires.append(...links, this.trails, line("group-cut", ...CUT));
      this.air = make("div", "group-air");
      for (const each of [wires, this.air]) each.setAttribute("aria-hidden", "true");
      this.servers = Object.fromEntries(SERVERS.map((name) => [name, place(button("group-server", () => this.inject(name)), AT[name])]));
      this.customers = CUSTOMERS.map((name) => place(make("div", `group-customer ${name}`, make("b", "", name), make("span", "")), AT[name]));
      this.seat = place(make("div", "group-seat"), [50, 53]);
      this.stage = make("div", "group-stage", wires, this.seat, ...this.customers, ...Object.values(this.servers), this.air);
      this.hint = make("p", "figure-note", HINT);
      this.caption = make("p", "group-said");
      this.pause = button("group-pause", () => this.play(!this.isPlaying));
      this.partition = button("group-partition", () => this.inject(), "Partition");
      const step = button("", () => { this.play(false); this.step(); }, "Step");
      const controls = make("div", "figure-controls", this.pause, step, this.partition, button("", () => this.startOver(), "Start over"));
      container.replaceChildren(this.hint, this.stage, this.caption, controls);
    }

    // ---- actions ----

    startOver() {
      this.run = new Run(this.recording);
      this.beginRound(this.run.named(this.recording.opening), false);
    }

    step() {
      this.beginRound(...this.run.step());
    }

    // Crash the server `name`, or partition the network. Time does not move, and neither does any message.
    inject(name) {
      if (!this.run.edge(name)) {
        if (!this.run.crashed.has(name)) this.hint.textContent = NO_MORE;
        return;
      }
      this.run.inject(name);
      this.say(name ? `${name} crashes.` : "A partition separates n1 and n2 from n3, n4 and n5.", false);
      this.drawState();
      this.drawPackets();
    }

    play(isPlaying) {
      this.isPlaying = isPlaying;
      this.pause.textContent = isPlaying ? "Pause" : "Play";
      this.schedule();
    }

    // ---- time ----

    schedule() {
      cancelAnimationFrame(this.request);
      let last;
      const tick = (now) => {
        this.progress += Math.min(now - (last ?? now), 100) / this.duration; // a hidden tab gets no frames
        last = now;
        if (this.progress >= 1) this.step();
        else if (!reducedMotion.matches) this.drawPackets();
        this.request = requestAnimationFrame(tick);
      };
      if (this.isPlaying && this.isVisible) this.request = requestAnimationFrame(tick);
    }

    beginRound(words, isAnswer) {
      if (words) this.say(words, isAnswer);
      this.duration = Math.max(ROUND, isAnswer ? 0 : PER_WORD * words.split(" ").length);
      this.progress = this.isPlaying ? 0 : STILL;
      this.packets = this.run.moment.packets.map(({ src, dest, kind, label }) => ({
        src, dest,
        mark: make("span", `group-packet ${kind} ${label}`, label || (LABELS[kind] ?? "")),
        trail: line(`group-trail ${kind} ${label}`, AT[src], AT[src]),
      }));
      this.air.replaceChildren(...this.packets.map((packet) => packet.mark));
      this.trails.replaceChildren(...this.packets.map((packet) => packet.trail));
      this.drawState();
      this.drawPackets();
    }

    // ---- rendering ----

    say(words, isAnswer) {
      if (this.caption.textContent !== words) this.caption.textContent = words;
      this.caption.classList.toggle("answer", isAnswer);
    }

    drawState() {
      const { servers, customers, owner, isCut, faults } = this.run.moment;
      for (const name of SERVERS) this.drawServer(name, servers[name]);
      customers.forEach((status, n) => {
        this.customers[n].dataset.status = status;
        this.customers[n].lastChild.textContent = STATUS[status];
      });
      this.seat.className = `group-seat ${owner}`;
      this.seat.replaceChildren(make("b", "", "12A"), make("span", "", owner ? `${owner}'s` : "unsold"));
      this.stage.classList.toggle("cut", isCut);
      this.partition.setAttribute("aria-disabled", !this.run.edge());
      this.hint.textContent = faults.length ? HINT : NO_MORE;
    }

    // A crashed server has no state in the recording, and keeps the term and the log that it had.
    drawServer(name, state) {
      const server = this.servers[name], [, term, log] = (server.state = state ?? server.state), role = state?.[0] ?? "crashed";
      const sales = log.map(([, sale, isCommitted]) => `${sale}${isCommitted ? "" : ", not committed"}`);
      const description = `${name}: ${role}, term ${term}. Log: ${sales.join("; ")}`;
      server.setAttribute("aria-disabled", !this.run.edge(name));
      if (server.description === description) return;
      server.description = description;
      server.setAttribute("aria-label", state ? `Crash ${description}` : description);
      server.className = `group-server ${name} ${role}`;
      const entries = log.map(([, sale, isCommitted]) => {
        const [seat, customer] = sale.split(" ");
        return make("span", `group-entry ${customer}${isCommitted ? " committed" : ""}`, make("small", "", seat), ` ${customer}`);
      });
      server.replaceChildren(
        make("span", "group-disc", make("b", "", name), make("small", "", `term ${term}`)),
        make("span", "group-label", make("span", "group-role", role), make("span", "group-log", ...entries)),
      );
    }

    drawPackets() {
      const { isCut } = this.run.moment, progress = reducedMotion.matches ? STILL : this.progress;
      for (const packet of this.packets) {
        const { src, dest, mark, trail } = packet;
        // A message is lost at the partition or in front of a crashed server, or where it is if it has passed that point.
        const obstacle = Math.min(isCut ? crossing(src, dest) : Infinity, this.run.crashed.has(dest) ? 0.7 : Infinity);
        if (obstacle < 1) packet.end ??= Math.max(obstacle, packet.shown ?? 0);
        packet.shown = Math.min(progress, packet.end ?? 1);
        const at = AT[src].map((start, axis) => start + (AT[dest][axis] - start) * packet.shown);
        place(mark, at).classList.toggle("lost", packet.shown === packet.end);
        stretch(trail, AT[src], at);
      }
    }
  }

  for (const figure of document.querySelectorAll("figure.book-group:not([data-live])")) new Group(figure);
})();
