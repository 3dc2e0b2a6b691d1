// The messages on the stage. Each one is a button that travels along its link and draws a trail.
/** @import { Reel } from "./reel.js" */
/** @import { Actor, Flight } from "./types.js" */
import { make, makeButton, makeSvg, prefersStillness, setAttributes, setChildren } from "./html.js";
import { isHeld, isUnderway } from "./reel.js";

const AFTERGLOW_MS = 350; // for which a message stays visible if it travels too fast to be seen
const VISIBLE_MS = 100; // the shortest flight that can be followed
const CLEARANCE = 36, LANE = 8; // pixels from a disc's center, and from the middle of the link
const CUT_AT = 0.45, FARTHEST = 0.85; // fractions of the way, for a message that the network loses and for any that has not arrived
const MAX_LABELS = 4; // in a test's run, whose bursts would cover the stage. In a crowd, only the cursor's or the latest messages have one.
const CLEAR = [0.35, 0.65]; // the range of fractions in which a label covers no disc
const LETTER = 7, PADDING = 24, HEIGHT = 24; // pixels, for an estimate of a label's size

/** @typedef {{x: number, y: number, width: number}} Box A label's center and width. */

/** @type {(a: Box, b: Box) => boolean} */
const overlap = (a, b) => Math.abs(a.x - b.x) < (a.width + b.width) / 2 && Math.abs(a.y - b.y) < HEIGHT;

/**
 * Return the fraction of its way that a message has traveled.
 * @type {(flight: Flight, time: number) => number}
 */
function progressOf({ sent, ended, duration, isLost, holds }, time) {
  /** @type {(when: number) => number} */
  const unhindered = (when) => Math.min((when - sent) / duration, FARTHEST);
  if (isLost && ended === sent) return Math.min(unhindered(time), CUT_AT);
  if (holds.length && holds[0] <= time) {
    const stopped = unhindered(holds[0]), released = holds.length % 2 ? Infinity : holds[holds.length - 1];
    const remaining = ended === null ? duration : ended - released;
    return isLost || time < released ? stopped : Math.min(1, stopped + (1 - stopped) * (time - released) / remaining);
  }
  if (ended !== null && time >= ended) return isLost ? unhindered(ended) : 1;
  return unhindered(time);
}

export class Packets {
  /** @param {(flight: Flight) => void} select */
  constructor(select) {
    this.select = select;
    this.element = make("div", "play-air");
    this.trails = makeSvg("g", "play-trails");
    /** @type {Map<Flight, {button: HTMLElement, trail: SVGElement}>} */
    this.drawn = new Map();
    this.size = { width: 0, height: 0 };
  }

  /**
   * Draw the messages of a moment. `rate` is in microseconds per real millisecond, and 0 while time stands still.
   * A `pinned` message is drawn even if it is not underway.
   * @type {(reel: Reel, time: number, rate: number, actors: Actor[], selected: number, pinned?: Flight) => void}
   */
  draw(reel, time, rate, actors, selected, pinned) {
    const { latency } = reel.recording, lookBack = Math.max(rate * AFTERGLOW_MS, latency);
    /** @type {(flight: Flight) => boolean} */
    const isFast = (flight) => rate * VISIBLE_MS > flight.duration;
    /** @type {(flight: Flight) => boolean} */
    const isVisible = (flight) => isUnderway(flight, time) || time - (flight.ended ?? 0) < (isFast(flight) ? rate * AFTERGLOW_MS : flight.isLost ? latency : 0);
    const places = new Map(actors.map(({ id, address, place }) => [address ?? id, place]));
    const flights = [...(pinned ? [pinned] : []), ...reel.flightsAt(time, lookBack).filter(isVisible)].filter((flight) => (
      places.has(flight.src) && places.has(flight.dest) && flight.src !== flight.dest
    ));
    // At speed, only the last routine message of each link is drawn.
    const distinct = new Map(flights.map((flight) => [isFast(flight) && flight.isRoutine ? `${flight.src} ${flight.dest}` : flight, flight]));
    this.drawn = new Map([...distinct.values()].map((flight) => [flight, this.drawn.get(flight) ?? this.create(flight, reel)]));
    const notable = [...this.drawn.keys()].filter((flight) => !flight.isRoutine), isCrowded = reel.recording.details && notable.length > MAX_LABELS;
    const labeled = new Set([pinned, ...(!isCrowded ? notable : pinned ? [] : notable.slice(-2))]);
    /** @type {Map<string, number>} */
    const sharing = new Map();
    /** @type {Box[]} */
    const boxes = [];
    for (const [flight, { button, trail }] of this.drawn) {
      const route = `${flight.src} ${flight.dest}`, position = sharing.get(route) ?? 0;
      if (!isFast(flight) && (!isCrowded || labeled.has(flight))) sharing.set(route, position + 1);
      const along = this.path(/** @type {Actor["place"]} */ (places.get(flight.src)), /** @type {Actor["place"]} */ (places.get(flight.dest)), position);
      const hasEnded = !isUnderway(flight, time), traveled = progressOf(flight, time);
      const progress = pinned && labeled.has(flight) ? Math.min(Math.max(traveled, flight.isLost && hasEnded ? CUT_AT : CLEAR[0]), CLEAR[1]) : traveled;
      const isLost = flight.isLost && hasEnded && (flight.ended !== flight.sent || progress >= CUT_AT);
      const isStill = rate > 0 && !isHeld(flight, time) && (isFast(flight) || prefersStillness());
      const width = flight.label.text.length * LETTER + PADDING * (isLost ? 1.5 : 1);
      const [x, y] = along(isStill && !isLost ? 0.5 : progress, labeled.has(flight) ? width - PADDING : 0);
      const [x1, y1] = along(0), [x2, y2] = isStill && !isLost ? along(1) : [x, y];
      const opacity = isFast(flight) && hasEnded ? String(1 - (time - (flight.ended ?? time)) / lookBack) : "";
      // In a test's run, a label that would cover another becomes a dot. The cursor's is drawn first.
      const box = { x, y, width };
      const hasLabel = labeled.has(flight) && !(reel.recording.details && boxes.some((each) => overlap(each, box)));
      if (hasLabel) boxes.push(box);
      const look = `is-${flight.label.kind ?? "request"}${hasLabel ? "" : " is-routine"}${isLost ? " is-lost" : ""}`;
      setAttributes(button, { class: `play-packet ${look}${isHeld(flight, time) ? " is-held" : ""}`, "aria-pressed": flight.number === selected });
      Object.assign(button.style, { transform: `translate(${x}px, ${y}px) translate(-50%, -50%)`, opacity });
      setAttributes(trail, { class: look, x1, y1, x2, y2 }).style.opacity = opacity;
    }
    setChildren(this.element, [...this.drawn.values()].map(({ button }) => button));
    setChildren(this.trails, [...this.drawn.values()].map(({ trail }) => trail));
  }

  /** @type {(flight: Flight, reel: Reel) => {button: HTMLElement, trail: SVGElement}} */
  create(flight, reel) {
    const button = makeButton("", () => this.select(flight)), description = `${reel.routeOf(flight)}: ${flight.label.description}`;
    button.append(make("span", "", flight.label.text));
    // A moving target is hard to click, so pressing it is enough.
    button.onpointerdown = () => this.select(flight);
    return { button: setAttributes(button, { "aria-label": description, title: description }), trail: makeSvg("line", "") };
  }

  /**
   * Return the function from a fraction of the way to a point. Messages keep to the right, and to a lane of their own.
   * A wide label stays far enough from both ends to leave their discs free.
   * @type {(from: Actor["place"], to: Actor["place"], lane: number) => (fraction: number, labelWidth?: number) => [number, number]}
   */
  path(from, to, lane) {
    const { width, height } = this.size, x = from.x * width / 100, y = from.y * height / 100;
    const dx = to.x * width / 100 - x, dy = to.y * height / 100 - y, length = Math.hypot(dx, dy) || 1;
    const aside = LANE * (1 + 2 * Math.min(lane, 3)), clearance = Math.min(CLEARANCE, length / 3);
    return (fraction, labelWidth = 0) => {
      const margin = Math.min(clearance + Math.abs(dx) / length * labelWidth / 2, length / 2);
      const distance = Math.min(Math.max(clearance + fraction * (length - 2 * clearance), margin), length - margin);
      return [x + (dx * distance - dy * aside) / length, y + (dy * distance + dx * aside) / length];
    };
  }
}
