// A recording, indexed by time: what is on the stage at a moment, where Next event stops, and how fast time passes.
/** @import { Flight, Recording, Track } from "./types.js" */

const TOGETHER = 1_500; // microseconds within which sentences and messages are one event
const FLIGHT_SECONDS = 1.1; // that a labeled message travels at the automatic speed
const SECONDS_PER_WORD = 0.2;

/**
 * Return the number of items, sorted by time, that are not later than `time`.
 * @type {<T>(items: T[], time: number, timeOf: (item: T) => number) => number}
 */
export function countUntil(items, time, timeOf) {
  let low = 0, high = items.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (timeOf(items[middle]) <= time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** @type {<T>(track: Track<T>, time: number) => T | null} */
export const valueAt = (track, time) => track[countUntil(track, time, ([since]) => since) - 1]?.[1] ?? null;

/** @type {<T>(tracks: Track<T>[], time: number) => T[]} */
const valuesAt = (tracks, time) => tracks.map((track) => valueAt(track, time)).filter((value) => value !== null);

/** @type {(flight: Flight, time: number) => boolean} */
export const isUnderway = (flight, time) => flight.sent <= time && time < (flight.ended ?? Infinity);

/** @type {(flight: Flight, time: number) => boolean} */
export const isHeld = (flight, time) => isUnderway(flight, time) && flight.holds.filter((since) => since <= time).length % 2 === 1;

export class Reel {
  /** @param {Recording} recording */
  constructor(recording) {
    this.recording = recording;
    /** @type {Flight[]} */
    this.flights = recording.flights.map(([src, dest, type, label, sent, ended, isLost, isRoutine, holds], number) => (
      { number, src, dest, type, label: recording.labels[label], sent, ended, isLost, isRoutine, holds }
    )).sort((a, b) => a.sent - b.sent);
    this.held = this.flights.filter((flight) => flight.holds.length);
    this.marks = recording.marks.filter((mark) => mark.text);
    this.names = new Map(recording.actors.flat().flatMap(([, actor]) => (actor ? [[actor.address ?? actor.id, actor.id]] : [])));
    this.stops = this.findStops();
    this.slowSpans = this.findSlowSpans();
  }

  // An event is shown half a latency later, when the messages that it has caused are in mid-flight and can be selected.
  findStops() {
    const { narration, latency, end } = this.recording;
    const sends = this.flights.filter((flight) => !flight.isRoutine).map((flight) => flight.sent);
    /** @type {number[]} */
    const events = [];
    let first = -Infinity;
    for (const time of [...narration.map(([time]) => time), ...sends].sort((a, b) => a - b)) {
      if (time - first <= TOGETHER) events.pop();
      else first = time;
      events.push(time);
    }
    return events.map((time) => Math.min(time + latency / 2, end));
  }

  // Each span lasts one latency. Its rate is in microseconds per real millisecond.
  findSlowSpans() {
    const { narration, latency, pace } = this.recording;
    /** @type {(from: number, seconds: number) => {from: number, rate: number}} */
    const span = (from, seconds) => ({ from, rate: latency / seconds / 1000 });
    return [
      ...this.flights.filter((flight) => !flight.isRoutine || pace.routine).map((flight) => span(flight.sent, flight.isRoutine ? pace.routine : FLIGHT_SECONDS)),
      ...narration.map(([time, text]) => span(time, Math.max(FLIGHT_SECONDS, SECONDS_PER_WORD * text.split(" ").length))),
    ].sort((a, b) => a.from - b.from);
  }

  /**
   * Return the automatic rate at a moment, and the time at which it may have to slow down.
   * @param {number} time
   */
  paceAt(time) {
    const spans = this.slowSpans, { latency, pace } = this.recording, begun = countUntil(spans, time, (span) => span.from);
    let rate = pace.idle * 1000;
    for (let n = begun - 1; n >= 0 && spans[n].from + 1.1 * latency > time; n--) rate = Math.min(rate, spans[n].rate);
    return { rate, until: spans[begun]?.from ?? Infinity };
  }

  /** @param {number} time */
  nextStop(time) {
    // A move leaves the stage just before its own stop, which would show nothing new.
    return this.stops.at(countUntil(this.stops, time + TOGETHER + 200, (stop) => stop));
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
    return valuesAt(this.recording.rows, time);
  }

  /**
   * Return the messages that are underway at a moment, or have ended up to `lookBack` microseconds earlier.
   * @type {(time: number, lookBack: number) => Flight[]}
   */
  flightsAt(time, lookBack) {
    /** @type {(limit: number) => number} */
    const sentUntil = (limit) => countUntil(this.flights, limit, (flight) => flight.sent);
    const recent = this.flights.slice(sentUntil(time - lookBack - 2 * this.recording.latency), sentUntil(time));
    return [...new Set([...this.held, ...recent])].filter((flight) => flight.sent <= time && time - lookBack < (flight.ended ?? Infinity));
  }

  /**
   * Return the sentences of the latest event.
   * @param {number} time
   */
  sentencesAt(time) {
    const { narration } = this.recording, said = countUntil(narration, time, ([when]) => when);
    return narration.slice(Math.max(0, said - 4), said).filter(([when]) => narration[said - 1][0] - when <= TOGETHER);
  }

  /**
   * Return the messages that have just been sent, are not routine, and have no sentence of their own.
   * @param {number} time
   */
  unnarratedAt(time) {
    const said = this.sentencesAt(time).at(-1)?.[0] ?? -Infinity;
    return this.flightsAt(time, this.recording.latency).filter((flight) => (
      !flight.isRoutine && flight.sent > said + TOGETHER && flight.sent > time - this.recording.latency
    ));
  }

  /** @param {string} address */
  nameOf(address) {
    return this.names.get(address) ?? address;
  }

  /** @param {Flight} flight */
  routeOf(flight) {
    return `${this.nameOf(flight.src)} → ${this.nameOf(flight.dest)}`;
  }
}
