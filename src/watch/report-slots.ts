import { Defect } from '../errors.js';

/** Maximum number of points that fit in a chart. */
const maxSlots = 600;

/** Which value of a slot counts as the worst and is kept. */
export type SlotAggregate = 'largest' | 'smallest';

interface Series {
  readonly keep: SlotAggregate;
  values: (number | null)[];
}

/** Time series in slots of equal length. When there are too many slots, adjacent pairs merge, so memory use stays bounded. */
export class Slots {
  readonly #series = new Map<string, Series>();
  #count = 0;

  constructor(
    readonly start: number,
    /** Slot length in ms. */
    public width: number,
  ) {
    // With NaN, the search for a slot would never end.
    if (!(Number.isFinite(start) && width > 0)) throw new Defect(`invalid slots: start ${start}, width ${width} ms`);
  }

  get count(): number {
    return this.#count;
  }

  get names(): readonly string[] {
    return [...this.#series.keys()];
  }

  /** `time`: ms since 1970, never before `start`. */
  add(name: string, time: number, value: number | null, keep: SlotAggregate = 'largest'): void {
    const at = this.#slotOf(time);
    const series = this.#series.get(name) ?? { keep, values: [] };
    this.#series.set(name, series);
    series.values[at] = worse(series.values[at] ?? null, value, keep);
  }

  /** Returns one value per slot; null for a slot without samples. */
  series(name: string): readonly (number | null)[] {
    const values = this.#series.get(name)?.values ?? [];
    return Array.from({ length: this.#count }, (_, at) => values[at] ?? null);
  }

  peak(name: string): number {
    return this.series(name).reduce<number>((highest, value) => Math.max(highest, value ?? 0), 0);
  }

  forget(name: string): void {
    this.#series.delete(name);
  }

  #slotOf(time: number): number {
    if (!Number.isFinite(time)) throw new Defect(`no slot for the time ${time}`);
    for (;;) {
      const at = Math.max(0, Math.floor((time - this.start) / this.width));
      if (at < maxSlots) {
        this.#count = Math.max(this.#count, at + 1);
        return at;
      }
      this.#halve();
    }
  }

  #halve(): void {
    this.width *= 2;
    this.#count = Math.ceil(this.#count / 2);
    for (const series of this.#series.values()) {
      const { values, keep } = series;
      series.values = Array.from({ length: Math.ceil(values.length / 2) }, (_, at) =>
        worse(values[at * 2] ?? null, values[at * 2 + 1] ?? null, keep),
      );
    }
  }
}

function worse(one: number | null, other: number | null, keep: SlotAggregate): number | null {
  if (one === null || other === null) return one ?? other;
  return keep === 'largest' ? Math.max(one, other) : Math.min(one, other);
}
