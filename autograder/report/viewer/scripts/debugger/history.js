// The small graph of a number over the run, beside its field.
/** @import { Execution } from "./execution.js" */
/** @import { Field, Version } from "./types.js" */
import { makeSvg, setAttributes } from "../html.js";

const WIDTH = 200, HEIGHT = 16; // in the graph's own units

/** @type {(text: string | null | undefined) => boolean} */
export const isNumber = (text) => /^-?\d+(\.\d+)?(e[+-]?\d+)?$/.test(text ?? "");

export class History {
  /** @type {(field: Field) => boolean} */
  static suits({ versions }) {
    return versions.length > 1 && versions.some(({ text }) => isNumber(text));
  }

  /**
   * @param {Field} field
   * @param {Execution} execution
   * @param {(version: Version) => void} select Receives the change that is nearest to a click.
   */
  constructor({ versions }, { steps }, select) {
    // A scripted test is idle for most of its time, so the steps are spaced evenly.
    /** @type {(step: number) => number} */
    this.x = (step) => WIDTH * step / steps.length;
    const numbers = versions.filter(({ text }) => isNumber(text)).map(({ text }) => Number(text));
    const least = numbers.reduce((a, b) => Math.min(a, b)), range = numbers.reduce((a, b) => Math.max(a, b)) - least || 1;
    const points = versions.map(({ step, text }, n) => {
      const x = this.x(step).toFixed(1), y = (HEIGHT - 2 - (HEIGHT - 4) * (Number(text) - least) / range).toFixed(1);
      const continues = isNumber(versions[n - 1]?.text);
      return (continues ? `H${x}` : "") + (!isNumber(text) ? "" : continues ? `V${y}` : `M${x} ${y}`);
    });
    const line = setAttributes(makeSvg("path", ""), { d: points.join("") + (isNumber(versions.at(-1)?.text) ? `H${WIDTH}` : "") });
    this.cursor = makeSvg("path", "is-cursor");
    this.element = setAttributes(makeSvg("svg", "debug-history"), { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", "aria-hidden": true });
    this.element.append(line, this.cursor);
    this.element.onclick = ({ clientX }) => {
      const { left, width } = this.element.getBoundingClientRect(), x = WIDTH * (clientX - left) / width;
      select(versions.reduce((a, b) => (Math.abs(this.x(b.step) - x) < Math.abs(this.x(a.step) - x) ? b : a)));
    };
  }

  /** @param {number} step */
  at(step) {
    setAttributes(this.cursor, { d: `M${this.x(step).toFixed(1)} 0V${HEIGHT}` });
    return this.element;
  }
}
