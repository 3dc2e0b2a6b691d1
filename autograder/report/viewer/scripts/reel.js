// A recording, indexed by time: what is on the stage at a moment, where Next event stops, and how fast time passes.
/** @import { Cursor, Flight, Recording, Row, Track } from "./types.js" */
import { countUntil } from "./html.js";

const TOGETHER = 0.3; // latencies within which sentences and messages are one event
const USUAL = 2; // latencies; `flightsAt` finds shorter flights by the time at which they were sent
const STEP = 100; // microseconds that a node's step rarely exceeds
const FLIGHT_SECONDS = 1.1; // that a labeled message travels at the automatic speed
const SECONDS_PER_WORD = 0.2;

/** @type {<T>(track: Track<T>, time: number) => T | null} */
const valueAt = (track, time) => track[countUntil(track, time, ([since]) => since) - 1]?.[1] ?? null;

/** @type {<T>(tracks: Track<T>[], time: number) => T[]} */
const valuesAt = (tracks, time) => tracks.map((track) => valueAt(track, time)).filter((value) => value !== null);

/**
 * Return a row's track with the chips that each version has kept from the previous one.
 * @type {(track: Track<Row>) => Track<Row>}
 */
function withAllChips(track) {
  /** @type {Required<Row>["chips"]} */
  let chips = [];
  return track.map(([time, row]) => {
    chips = [...chips.slice(0, row?.kept ?? 0), ...(row?.chips ?? [])];
    return [time, row && { ...row, chips }];
  });
}

/** @type {(flight: Flight, time: number) => boolean} */
export const isUnderway = (flight, time) => flight.sent <= time && time < (flight.ended ?? Infinity);

/** @type {(flight: Flight, time: number) => boolean} */
export const isHeld = (flight, time) => isUnderway(flight, time) && flight.holds.filter((since) => since <= time).length % 2 === 1;

/**
 * Return the cursor at a message's handling, or at its sending if it never arrives.
 * @type {(flight: Flight) => Cursor}
 */
export function cursorAtEnd({ number, src, dest, sent, ended, isLost }) {
  const isSend = isLost || ended === null;
  return { time: ended ?? sent, node: isSend ? src : dest, message: number, isSend };
}

export class Reel {
  /** @param {Recording} recording */
  constructor(recording) {
    this.recording = recording;
    this.rows = recording.rows.map(withAllChips);
    /** @type {Flight[]} */
    this.flights = recording.flights.map(([src, dest, type, label, sent, ended, isLost, isRoutine, holds, number]) => {
      const duration = ended === null || isLost || holds.length ? recording.latency : Math.max(ended - sent, 1);
      return { number, src, dest, type, label: recording.labels[label], sent, ended, duration, isLost, isRoutine, holds };
    }).sort((a, b) => a.sent - b.sent);
    this.byNumber = new Map(this.flights.map((flight) => [flight.number, flight]));
    this.slow = this.flights.filter(({ sent, ended }) => (ended ?? Infinity) - sent > USUAL * recording.latency);
    this.together = TOGETHER * recording.latency;
    this.marks = recording.marks.filter((mark) => mark.text);
    this.names = new Map(recording.actors.flat().flatMap(([, actor]) => (actor ? [[actor.address ?? actor.id, actor.id]] : [])));
    this.addresses = new Map([...this.names].map(([address, id]) => [id, address]));
    this.stops = this.findStops();
    this.events = this.findEvents();
    this.slowSpans = this.findSlowSpans();
    this.longestSpan = this.slowSpans.reduce((longest, span) => Math.max(longest, span.to - span.from), 0);
  }

  // In a game, an event is shown half a latency later, when the messages that it has caused are in mid-flight and can be selected.
  findStops() {
    const { narration, latency, end } = this.recording;
    const sends = this.flights.filter((flight) => !flight.isRoutine).map((flight) => flight.sent);
    /** @type {number[]} */
    const events = [];
    let first = -Infinity;
    for (const time of [...narration.map(([time]) => time), ...sends].sort((a, b) => a - b)) {
      if (time - first <= this.together) events.pop();
      else first = time;
      events.push(time);
    }
    return events.map((time) => Math.min(time + latency / 2, end));
  }

  // In a test's run, an event is the end of a message, whose handling the debugger shows, or a sentence at another time.
  findEvents() {
    /** @type {Cursor[]} */
    const ends = this.flights.filter((flight) => !flight.isRoutine).map((flight) => cursorAtEnd(flight));
    const taken = new Set(ends.map(({ time }) => time));
    const others = [...new Set(this.recording.narration.map(([time]) => time))].filter((time) => !taken.has(time));
    return [...ends, ...others.map((time) => /** @type {Cursor} */ ({ time }))].sort((a, b) => a.time - b.time);
  }

  /** @type {(cursor: Cursor, direction: number) => Cursor | undefined} */
  eventBeside({ time, message = -1 }, direction) {
    /** @type {(limit: number) => number} */
    const until = (limit) => countUntil(this.events, limit, (event) => event.time);
    // The debugger's cursor is at the end of a step, a little after the arrival of its message.
    const first = until(time - 1), from = message < 0 ? first : until(time - STEP);
    const own = this.events.slice(from, until(time)).findLastIndex((event) => (event.message ?? -1) === message);
    return this.events[own >= 0 ? from + own + direction : direction > 0 ? until(time) : first - 1];
  }

  // A message is slowed down for its own flight, and a sentence for one latency. A rate is in microseconds per real millisecond.
  findSlowSpans() {
    const { narration, latency, pace } = this.recording;
    /** @type {(from: number, length: number, seconds: number) => {from: number, to: number, rate: number}} */
    const span = (from, length, seconds) => ({ from, to: from + 1.1 * length, rate: length / seconds / 1000 });
    return [
      ...this.flights.filter((flight) => !flight.isRoutine || pace.routine).map(({ sent, duration, isRoutine }) => span(sent, duration, isRoutine ? pace.routine : FLIGHT_SECONDS)),
      ...narration.map(([time, text]) => span(time, latency, Math.max(FLIGHT_SECONDS, SECONDS_PER_WORD * text.split(" ").length))),
    ].filter(({ rate }) => rate < pace.idle * 1000).sort((a, b) => a.from - b.from);
  }

  /**
   * Return the automatic rate at a moment, and the time at which it may have to slow down.
   * @param {number} time
   */
  paceAt(time) {
    const spans = this.slowSpans, { pace } = this.recording, begun = countUntil(spans, time, (span) => span.from);
    let rate = pace.idle * 1000;
    for (let n = begun - 1; n >= 0 && spans[n].from + this.longestSpan > time; n--) if (spans[n].to > time) rate = Math.min(rate, spans[n].rate);
    return { rate, until: spans[begun]?.from ?? Infinity };
  }

  /** @param {number} time */
  nextStop(time) {
    // A move leaves the stage just before its own stop, which would show nothing new.
    return this.stops.at(countUntil(this.stops, time + this.together + 200, (stop) => stop));
  }

  /** @param {number} time */
  previousStop(time) {
    return this.stops[countUntil(this.stops, time - 1, (stop) => stop) - 1] ?? this.recording.begin;
  }

  /** @param {number} time */
  actorsAt(time) {
    return valuesAt(this.recording.actors, time);
  }

  /** @param {number} time */
  rowsAt(time) {
    return valuesAt(this.rows, time);
  }

  /**
   * Return the messages that are underway at a moment, or have ended up to `lookBack` microseconds earlier.
   * @type {(time: number, lookBack: number) => Flight[]}
   */
  flightsAt(time, lookBack) {
    /** @type {(limit: number) => number} */
    const sentUntil = (limit) => countUntil(this.flights, limit, (flight) => flight.sent);
    const recent = this.flights.slice(sentUntil(time - lookBack - USUAL * this.recording.latency), sentUntil(time));
    return [...new Set([...this.slow, ...recent])].filter((flight) => flight.sent <= time && time - lookBack < (flight.ended ?? Infinity));
  }

  /**
   * Return the sentences of the latest event.
   * @param {number} time
   */
  sentencesAt(time) {
    const { narration } = this.recording, said = countUntil(narration, time, ([when]) => when);
    return narration.slice(Math.max(0, said - 4), said).filter(([when]) => narration[said - 1][0] - when <= this.together);
  }

  /**
   * Return the messages that have just been sent, are not routine, and have no sentence of their own.
   * @param {number} time
   */
  unnarratedAt(time) {
    const said = this.sentencesAt(time).at(-1)?.[0] ?? -Infinity;
    return this.flightsAt(time, this.recording.latency).filter((flight) => (
      !flight.isRoutine && flight.sent > said + this.together && flight.sent > time - this.recording.latency
    ));
  }

  /** @param {string} address */
  nameOf(address) {
    return this.names.get(address) ?? address;
  }

  /** @param {string} name */
  addressOf(name) {
    return this.addresses.get(name) ?? name;
  }

  /** @param {Flight} flight */
  routeOf(flight) {
    return `${this.nameOf(flight.src)} → ${this.nameOf(flight.dest)}`;
  }
}
