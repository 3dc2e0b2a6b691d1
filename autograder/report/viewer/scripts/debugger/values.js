// The row of values below a statement. Each value with a known origin is a link to it.
/** @import { Execution } from "./execution.js" */
/** @import { Message, Navigation, Value, Visit } from "./types.js" */
import { formatTime, make, makeButton } from "../html.js";
import { Ending, Role } from "./execution.js";

const MAX_WORDS = 60; // characters of a value in the trail

/** @type {(text: string | null) => string} */
export const shorten = (text) => (text && text.length > MAX_WORDS ? `${text.slice(0, MAX_WORDS - 1)}…` : text ?? "gone");

/** @type {(label: string, title: string, action: () => void) => HTMLElement} */
export function makeLink(label, title, action) {
  return Object.assign(makeButton(label, action, "debug-link"), { title });
}

/** @type {(...children: (Node | string)[]) => HTMLElement} */
const item = (...children) => make("span", "debug-value", ...children);

/** @type {(message: Message) => string} */
const fateOf = ({ loss, ended }) => (loss ? ", which was lost" : ended === null ? ", in flight at the end" : "");

/** @type {(value: Value, visit: Visit, execution: Execution, navigation: Navigation) => HTMLElement | undefined} */
function drawValue({ role, name, text, link, old }, visit, execution, navigation) {
  const message = execution.linkedMessage(link);
  /** @type {(label: string, title: string, words: string) => HTMLElement | string} */
  const linked = (label, title, words) => (link >= 0 || message ? makeLink(label, title, () => navigation.toOrigin(link, words)) : label);
  switch (role) {
    case Role.READ: {
      const words = `because ${name} ${name.endsWith(")") ? "gave" : "was"} ${shorten(text)}`;
      const isShownAbove = execution.visits[link]?.call === visit.call;
      return item(linked(name, `Go to where ${name} came from`, words), text ? ` = ${isShownAbove ? shorten(text) : text}` : "");
    }
    case Role.BOUND:
      return item(make("b", "", name), ` = ${text}`);
    case Role.CHANGED: {
      const before = old === null ? [" = "] : [" ", linked(old, `Go to the previous change of ${name}`, `before that, ${name} became ${shorten(old)}`), " → "];
      return item(make("b", "is-change", name), ...before, make("b", "is-change", text ?? "removed"));
    }
    case Role.CALLED:
      return item(linked(name, `Go into ${name}`, `inside ${name}`));
    case Role.SAVED:
      return item(linked(`where ${name} was saved`, "Go to the statement that saved it", `${name} was saved here`));
    case Role.WOKE:
      return item("woke ", linked(execution.visits[link]?.call?.name ?? "a task", "Go to the statement that waited for this", "which woke this task"));
    case Role.SENT:
      return message && item("sent ", makeLink(`${message.type} to ${message.dest}`, `${message.body}. Go to its arrival or loss`, () => navigation.toFate(message)), fateOf(message));
    default: {
      const waker = message ? `${message.type} from ${message.src}` : execution.visits[link]?.call?.name;
      return waker ? item("woken by ", linked(waker, message?.body ?? "Go to the statement that ended the wait", "which ended the wait")) : undefined;
    }
  }
}

/** @type {(visit: Visit, navigation: Navigation) => (Node | string)[]} */
function describeEnding(visit, navigation) {
  const visits = visit.call?.visits ?? [], at = visits.indexOf(visit), next = visits[at + 1];
  const waited = visit.resumes ? visit.step.begin - (visits.findLast((each, n) => n < at && !each.resumes) ?? visit).step.begin : 0;
  const wait = waited ? [item(`waited ${waited < 1e6 ? `${(waited / 1e3).toFixed(1)} ms` : formatTime(waited)}`)] : [];
  switch (visit.ending) {
    case Ending.TRUE: return [item(make("b", "", "true")), ...wait];
    case Ending.FALSE: return [item(make("b", "", "false")), ...wait];
    case Ending.EXHAUSTED: return [item(make("b", "", "no item left")), ...wait];
    case Ending.RETURNED: return visit.result && visit.result !== "None" ? [item("returned ", make("b", "", visit.result)), ...wait] : wait;
    case Ending.RAISED: return [item(make("b", "is-raised", `raised ${visit.result}`)), ...wait];
    case Ending.WAITS:
      if (!next) return [item(make("b", "", "waits here, and is not seen again"))];
      return [item("waits until ", makeLink(formatTime(next.step.begin), "Go to the end of the wait", () => navigation.toOrigin(next.index, "after the wait")))];
    default: return wait;
  }
}

/** @type {(visit: Visit, execution: Execution, navigation: Navigation) => (Node | string)[]} */
export function drawValues(visit, execution, navigation) {
  const values = visit.values.flatMap((value) => drawValue(value, visit, execution, navigation) ?? []);
  return [...describeEnding(visit, navigation), ...values];
}
