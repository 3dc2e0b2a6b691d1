// A run's statements, steps, messages and fields, indexed for the debugger.
/** @import { Call, Code, Field, Message, SourceFile, Step, Value, Version, Visit } from "./types.js" */
import { countUntil } from "../html.js";

export const Role = { READ: 0, BOUND: 1, CHANGED: 2, CALLED: 3, SENT: 4, WOKEN: 5, SAVED: 6, WOKE: 7 };
export const Ending = { DONE: 0, TRUE: 1, FALSE: 2, RETURNED: 3, RAISED: 4, WAITS: 5, EXHAUSTED: 6 };
export const StepKind = { RUNS: 0, STARTS: 1, RESTARTS: 2, CRASHES: 3, EXITS: 4 };
export const FieldKind = { VALUE: 0, PART: 1, ROUTINE: 2 };

/** @type {<T>(numbers: number[], size: number, build: (group: number[]) => T) => T[]} */
const inGroups = (numbers, size, build) => Array.from({ length: numbers.length / size }, (_, n) => build(numbers.slice(n * size, (n + 1) * size)));

/**
 * Return the statements of a call that lead to a visit and that follow it. Of a loop, this has the visit's own iteration.
 * @type {(visit: Visit) => Visit[]}
 */
export function pathThrough(visit) {
  const visits = visit.call?.visits ?? [], at = visits.indexOf(visit), path = [visit];
  /** @type {(n: number) => boolean} */
  const endsLoop = (n) => [Ending.FALSE, Ending.EXHAUSTED].includes(visits[n].ending) && visits[n - 1]?.first > visits[n].first;
  for (let n = at, below = Infinity; n >= 0; n--) {
    if (visits[n].first >= below || endsLoop(n)) continue;
    below = visits[n].first;
    if (below !== visit.first) path.unshift(visits[n]);
  }
  for (let n = at + 1; n < visits.length && (visits[n].first >= visit.first || endsLoop(n)); n++) {
    const last = path[path.length - 1];
    if (visits[n].first > last.first) path.push(visits[n]);
    else if (visits[n].resumes && visits[n - 1] === last && last !== visit) path[path.length - 1] = visits[n];
    else if (visits[n].first === visit.first && !visits[n].resumes && !endsLoop(n)) break;
  }
  return path;
}

/**
 * Return the version of a field after a visit. A change that a later statement of the same step makes is still to come.
 * @type {(field: Field, visit: Visit) => Version | undefined}
 */
export function versionAt({ versions, path }, visit) {
  const count = countUntil(versions, visit.step.index, (each) => each.step), last = versions[count - 1];
  if (last?.step !== visit.step.index || last.link <= visit.index || !visit.call) return last;
  // A step keeps only a field's last value. Its statements have the earlier ones.
  for (const { index, values } of visit.step.visits.toReversed()) {
    const change = index <= visit.index && values.findLast(({ role, name }) => role === Role.CHANGED && `.${path}`.endsWith(`.${name}`));
    if (change) return { ...last, text: change.text, link: index };
  }
  return versions[count - 2];
}

export class Execution {
  /** @param {Code} code */
  constructor(code) {
    this.code = code;
    /** @type {(number: number) => string} */
    const text = (number) => code.texts[number] ?? "";
    /** @type {Step[]} */
    this.steps = code.steps.map(([node, begin, end, kind, hasCode, received], index) => (
      { index, node: text(node), begin, end, kind, hasCode, received, visits: [], isEvent: kind > 0 || received.length > 0 }
    ));
    /** @type {Call[]} */
    const calls = code.calls.map(([file, name, first, last, owner, cause, isNested]) => (
      { file: code.files[file], name: text(name), first, last, owner: text(owner), cause, isNested, visits: [] }
    ));
    /** @type {Visit[]} */
    this.visits = code.visits.map(([step, call, first, last, ending, resumes, result, numbers], index) => {
      /** @type {Value[]} */
      const values = inGroups(numbers, 5, ([role, name, value, link, old]) => ({ role, name: text(name), text: code.texts[value], link, old: code.texts[old] }));
      const visit = { index, step: this.steps[step], call: calls[call], first, last, ending, resumes, result: text(result), values };
      visit.step.visits.push(visit);
      visit.call?.visits.push(visit);
      visit.step.isEvent ||= ending === Ending.RAISED || values.some(({ role }) => role === Role.CHANGED || (role === Role.SENT && !resumes));
      return visit;
    });
    /** @type {Field[]} */
    const fields = [];
    /** @type {Map<string, Field>} */
    this.owners = new Map();
    for (const [parent, number, ...versions] of code.fields) {
      const name = text(number), outer = fields[parent]?.path, path = parent < 0 ? "" : !outer || name.startsWith("[") ? outer + name : `${outer}.${name}`;
      const field = { name, path, children: [], versions: inGroups(versions, 4, ([step, value, kind, link]) => ({ step, text: code.texts[value], kind, link })) };
      fields.push(field);
      if (parent < 0) this.owners.set(name, field);
      else fields[parent].children.push(field);
    }
  }

  /** @type {(number: number) => Message | undefined} */
  message(number) {
    if (!this.code.messages[number]) return undefined;
    const [src, dest, type, body, sent, sender, request, ended, handler, loss] = this.code.messages[number];
    return { number, src, dest, type, body, sent, sender, request, ended, handler, loss };
  }

  /** @type {(link: number) => Message | undefined} */
  linkedMessage(link) {
    return this.message(-2 - link);
  }

  /**
   * Return the last step that had begun at a time, of one node if that is given.
   * @type {(time: number, node: string | undefined, isWanted?: (step: Step) => boolean) => Step | undefined}
   */
  stepAt(time, node, isWanted = () => true) {
    for (let n = countUntil(this.steps, time, (step) => step.begin) - 1; n >= 0; n--) {
      if ((!node || this.steps[n].node === node) && isWanted(this.steps[n])) return this.steps[n];
    }
    return undefined;
  }

  /**
   * Return a node's previous (-1) or next (1) statement. Properties, which only pass a value on, are skipped.
   * @type {(visit: Visit, direction: number) => Visit | undefined}
   */
  neighbor(visit, direction) {
    for (let each = this.visits[visit.index + direction]; each; each = this.visits[each.index + direction]) {
      const { call, step } = each;
      if (step.node !== visit.step.node) continue;
      const isGetter = call?.isNested && call.visits.length === 2 && !call.visits[0].values.length && call.visits[1].ending === Ending.RETURNED;
      if (call ? !isGetter : step.visits.length === 1 && step.isEvent) return each;
    }
    return undefined;
  }

  /**
   * Return a node's previous or next step that has an input or an effect.
   * @type {(step: Step, direction: number) => Step | undefined}
   */
  neighboringEvent({ index, node }, direction) {
    for (let each = this.steps[index + direction]; each; each = this.steps[each.index + direction]) {
      if (each.node === node && each.isEvent) return each;
    }
    return undefined;
  }

  /**
   * Return the visit that best shows a step: the last one of its first handler or task.
   * @type {(step: Step) => Visit}
   */
  summaryOf({ visits }) {
    const { call } = visits.find((each) => each.values.some(({ role }) => role === Role.WOKEN)) ?? visits.find((each) => each.call) ?? visits[0];
    const own = visits.filter((each) => each.call === call), last = own[own.length - 1];
    // A ticker begins its next iteration only to wait.
    const isIdle = last.ending === Ending.WAITS && !last.values.some(({ role }) => role === Role.SENT);
    return (isIdle && own.findLast((each, n) => each.first > own[n + 1]?.first)) || last;
  }

  /** @type {(file: SourceFile, line: number) => Visit[]} */
  runsOf(file, line) {
    const runs = this.visits.filter(({ call, first, last }) => call?.file === file && first <= line && line <= last);
    // A statement that waits has several visits, of which the last has its values.
    return runs.filter((each) => each.ending !== Ending.WAITS || each === each.call?.visits.at(-1));
  }
}
