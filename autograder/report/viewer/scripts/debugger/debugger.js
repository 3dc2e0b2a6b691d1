// The debugger: a cursor in the student's statements, the source around it, and the links that move it.
/** @import { Code, DebuggerHost, Message, Moment, Navigation, SourceFile, Visit } from "./types.js" */
import { formatTime, make, makeButton, setAttributes, setEnabled } from "../html.js";
import { Execution, Role, StepKind } from "./execution.js";
import { Fields, firstOwnerIn } from "./fields.js";
import { Source } from "./source.js";
import { Trail } from "./trail.js";
import { makeLink, shorten } from "./values.js";

const NO_STATEMENT = /^\s*(#|$|"""|(else|finally)\s*:)/;
const STEP_WORDS = { [StepKind.STARTS]: "started", [StepKind.RESTARTS]: "restarted", [StepKind.CRASHES]: "crashed", [StepKind.EXITS]: "exited" };

/** @type {(label: string, title: string, action: () => void) => HTMLElement} */
const makeControl = (label, title, action) => setAttributes(makeButton(label, action, "debug-button"), { title, "aria-label": title });

export class Debugger {
  /** @param {DebuggerHost} host */
  constructor(host) {
    this.host = host;
    /** @type {Execution | undefined} */
    this.execution = undefined;
    /** @type {Visit | undefined} */
    this.visit = undefined;
    /** @type {SourceFile | undefined} */
    this.file = undefined;
    /** @type {Navigation} */
    this.navigation = { toOrigin: (link, words) => this.toOrigin(link, words), toFate: (message) => this.toFate(message) };
    this.drawnFields = "";
    this.source = new Source();
    this.trail = new Trail((visit) => this.go(visit));
    this.fieldsPanel = new Fields((owner) => this.selectOwner(owner));
    this.fields = this.fieldsPanel.element;
    this.tabs = make("div", "debug-tabs");
    this.place = setAttributes(make("div", "debug-place"), { role: "status" });
    this.remark = setAttributes(make("div", "debug-bar debug-remark"), { role: "status" });
    this.notice = make("div", "debug-notice");
    this.buttons = [
      makeControl("↑", "Previous statement (Up)", () => this.stepByStatement(-1)), makeControl("↓", "Next statement (Down)", () => this.stepByStatement(1)),
      makeControl("⇞", "This node's previous event ([)", () => this.stepByEvent(-1)), makeControl("⇟", "This node's next event (])", () => this.stepByEvent(1)),
    ];
    const line = setAttributes(make("input"), { type: "number", min: 1, placeholder: "Line", "aria-label": "Go to the times that a line ran" });
    line.onchange = () => this.file?.lines[line.valueAsNumber - 1] === undefined || this.selectLine(this.file, line.valueAsNumber);
    const controls = make("div", "debug-bar debug-controls", this.place, ...this.buttons, line);
    this.element = make("div", "debug", this.tabs, this.trail.element, controls, this.remark, this.source.element, this.notice);
  }

  // ---- for the viewer ----

  /** @param {Code | null} code */
  load(code) {
    this.execution = code ? new Execution(code) : undefined;
    this.visit = undefined;
    this.file = code?.files[0];
    this.element.hidden = this.fields.hidden = !code;
    if (!this.execution) return;
    const { visits } = this.execution;
    this.source.load(this.execution, this.navigation, (file, line) => this.selectLine(file, line));
    this.trail.start((code?.openings ?? []).flatMap(([link, words]) => (visits[link] ? [{ words, visit: visits[link] }] : [])));
    this.notice.textContent = code?.notice ?? "";
  }

  open() {
    const visit = this.trail.openings[0]?.visit ?? this.execution?.visits.at(-1);
    this.trail.start(this.trail.openings);
    if (visit) this.go(visit);
  }

  /** @param {Moment} moment */
  follow({ time, node, message: number = -1, isSend }) {
    const { execution } = this;
    if (!execution) return;
    const message = execution.message(number), process = node ? execution.code.processes[node] : undefined;
    const linked = message && (isSend ? [message.sender, message.handler] : [message.handler, message.sender]).find((link) => link >= 0);
    const step = execution.stepAt(time, process, (each) => each.isEvent || !each.hasCode) ?? execution.steps[0];
    const visit = linked === undefined ? execution.summaryOf(step) : execution.visits[linked];
    // The fields are those of the chosen time, which may be after the statement.
    const last = linked === undefined ? execution.stepAt(time, step.node)?.visits[0] : visit;
    this.show(visit, process === visit.step.node && node !== process ? node : undefined, last);
  }

  /**
   * Return whether a key was one of the debugger's.
   * @param {KeyboardEvent} event
   */
  onKey({ key }) {
    /** @type {Record<string, (() => void) | undefined>} */
    const actions = {
      ArrowUp: () => this.stepByStatement(-1), ArrowDown: () => this.stepByStatement(1),
      "[": () => this.stepByEvent(-1), "]": () => this.stepByEvent(1), Backspace: () => this.trail.back(),
    };
    if (!this.visit || !actions[key]) return false;
    actions[key]();
    return true;
  }

  // ---- moving ----

  /** @type {(visit: Visit | undefined, owner?: string) => void} */
  go(visit, owner) {
    if (!visit) return;
    this.show(visit, owner);
    const { step, values, resumes } = visit, sent = resumes ? undefined : values.findLast(({ role }) => role === Role.SENT);
    const message = sent && this.execution?.linkedMessage(sent.link);
    this.host.seek({ time: message?.sent ?? step.end, node: owner ?? visit.call?.owner ?? step.node, message: message?.number ?? step.received[0] ?? -1 });
  }

  /** @type {(link: number, words: string) => void} */
  toOrigin(link, words) {
    const { execution } = this, message = execution?.linkedMessage(link);
    if (!execution) return;
    if (!message) return this.extendTrail(execution.visits[link], words);
    if (message.sender >= 0) return this.extendTrail(execution.visits[message.sender], `${words}, in ${message.src}'s ${message.type}`);
    const request = execution.visits[execution.message(message.request)?.sender ?? -1];
    this.extendTrail(request ?? this.visit, `${words}, in ${message.src}'s ${message.type}${request ? ", which answered this" : ""}`);
    this.say(`No recorded line of yours sent it. ${message.src} sent ${message.type} at ${formatTime(message.sent)}: ${message.body}`);
    this.host.seek({ time: message.sent, node: message.src, message: message.number });
  }

  /** @param {Message} message */
  toFate({ number, type, dest, body, sent, ended, handler, loss }) {
    const visit = this.execution?.visits[handler], when = formatTime(ended ?? sent);
    this.extendTrail(visit ?? this.visit, loss ? `${type} to ${dest} was lost: ${shorten(loss)}` : `${dest} ${ended === null ? "had not yet " : ""}received ${type}`);
    if (visit) return;
    const fate = loss ? `It was lost at ${when}: ${loss}.` : ended === null ? "It had not arrived when the run ended." : `It arrived at ${when}, and no recorded line of yours handled it.`;
    this.say(`${fate} ${type}: ${body}`);
    this.host.seek({ time: ended ?? sent, node: dest, message: number });
  }

  /** @type {(visit: Visit | undefined, words: string) => void} */
  extendTrail(visit, words) {
    if (!visit) return;
    this.trail.add({ words, visit, from: this.visit });
    this.go(visit);
  }

  /** @param {number} direction */
  stepByStatement(direction) {
    if (this.visit) this.go(this.execution?.neighbor(this.visit, direction));
  }

  /** @param {number} direction */
  stepByEvent(direction) {
    const step = this.visit && this.execution?.neighboringEvent(this.visit.step, direction);
    if (step) this.go(this.execution?.summaryOf(step));
  }

  /** @param {string} owner */
  selectOwner(owner) {
    const time = this.visit?.step.end ?? 0;
    this.follow({ time, node: owner });
    this.host.seek({ time, node: owner, message: -1 });
  }

  /**
   * Go to the latest time that a line ran, on the same node if possible.
   * @type {(file: SourceFile, line: number) => void}
   */
  selectLine(file, line) {
    const runs = this.execution?.runsOf(file, line) ?? [], here = this.visit;
    const own = runs.filter((each) => each.step.node === here?.step.node), near = own.length ? own : runs;
    const run = near.findLast((each) => each.index <= (here?.index ?? 0) || each.call === here?.call) ?? near[0];
    if (run) {
      this.trail.add({ words: `line ${line} ran`, visit: run, from: here });
      return this.showRun(runs, runs.indexOf(run), line);
    }
    const isStatement = file.functions.some(([first, last]) => first <= line && line <= last) && !NO_STATEMENT.test(file.lines[line - 1]);
    const isComplete = this.execution?.steps.every((step) => step.hasCode) && !this.execution.code.notice;
    this.source.draw(file, here);
    this.source.showLine(line);
    this.say(`Line ${line} ${!isStatement ? "is not a statement in a function" : isComplete ? "never ran, on any node" : "did not run in the part that is recorded"}.`);
  }

  /** @type {(runs: Visit[], at: number, line: number) => void} */
  showRun(runs, at, line) {
    const focused = this.remark.contains(document.activeElement) && document.activeElement?.textContent;
    this.go(runs[at]);
    const buttons = [-1, 1].map((direction) => (
      setEnabled(makeButton(direction < 0 ? "Earlier" : "Later", () => this.showRun(runs, at + direction, line), "debug-button"), Boolean(runs[at + direction]))
    ));
    this.say(`Line ${line} ran ${runs.length === 1 ? "once." : `${runs.length} times. This is number ${at + 1}.`}`, ...(runs.length > 1 ? buttons : []));
    buttons.find((each) => each.textContent === focused)?.focus({ preventScroll: true });
  }

  // ---- drawing ----

  /** @type {(text: string, ...buttons: HTMLElement[]) => void} */
  say(text, ...buttons) {
    this.remark.replaceChildren(...(text ? [make("span", "", text), ...buttons] : []));
  }

  /** @type {(visit: Visit, owner?: string, fieldsAt?: Visit) => void} */
  show(visit, chosen, fieldsAt = visit) {
    const { execution } = this;
    if (!execution) return;
    const owner = chosen ?? firstOwnerIn(execution, visit.call?.owner ?? visit.step.node);
    const hadFocus = this.element.contains(document.activeElement), key = `${owner} ${fieldsAt.index}`;
    if (visit !== this.visit || key !== this.drawnFields) this.fieldsPanel.draw(execution, this.navigation, owner, fieldsAt);
    this.drawnFields = key;
    this.say("");
    if (visit === this.visit && (!visit.call || visit.call.file === this.file)) return;
    this.visit = visit;
    this.showFile(visit.call?.file ?? this.file);
    this.place.replaceChildren(...this.describe(visit, execution));
    const targets = [execution.neighbor(visit, -1), execution.neighbor(visit, 1), execution.neighboringEvent(visit.step, -1), execution.neighboringEvent(visit.step, 1)];
    this.buttons.forEach((button, n) => setEnabled(button, Boolean(targets[n])));
    if (hadFocus && !this.element.contains(document.activeElement)) this.source.element.focus({ preventScroll: true });
  }

  /** @param {SourceFile | undefined} file */
  showFile(file) {
    const { files = [], since = "" } = this.execution?.code ?? {}, { visit, host } = this, hadFocus = this.tabs.contains(document.activeElement);
    this.file = file;
    const tabs = files.map((each) => setAttributes(makeButton(each.name.replace(/^.*\//, ""), () => this.showFile(each), "debug-tab"), { "aria-pressed": each === file, title: each.name }));
    const edit = host.openLine && file ? [makeButton("Edit", () => host.openLine?.(file.name, visit?.call?.file === file ? visit.first : 1), "debug-button")] : [];
    this.tabs.replaceChildren(...tabs, ...(since ? [make("span", "debug-since", `changed since ${since}`)] : []), ...edit);
    if (file) this.source.draw(file, visit);
    if (file && hadFocus) tabs[files.indexOf(file)].focus();
  }

  /** @type {(visit: Visit, execution: Execution) => (Node | string)[]} */
  describe({ call, step }, execution) {
    const when = ` at ${formatTime(step.begin)}`;
    if (!call) {
      const missing = !step.hasCode ? " Its lines are not recorded." : step.visits.length > 1 ? " No single line is known to have done this." : " None of your lines ran.";
      return [make("b", "", `${step.node} ${STEP_WORDS[step.kind] ?? "took a step"}`), `${when}.`, step.kind < StepKind.CRASHES ? missing : ""];
    }
    const message = execution.linkedMessage(call.cause), caller = execution.visits[call.cause]?.call;
    /** @type {(words: string, label: string, trail: string) => (Node | string)[]} */
    const cause = (words, label, trail) => [words, makeLink(label, message?.body ?? `Go to ${label}`, () => this.toOrigin(call.cause, trail))];
    const why = message ? cause(", for ", `${message.type} from ${message.src}`, `${call.name} got its request`)
      : caller ? cause(call.isNested ? ", called by " : ", started by ", caller.name, `${call.name} was ${call.isNested ? "called" : "started"} here`)
        : STEP_WORDS[step.kind] ? [`, as it ${STEP_WORDS[step.kind]}`] : [];
    return [make("b", "", `${call.owner} in ${call.name}`), when, ...why];
  }
}
