import { setImmediate as quiet } from 'node:timers/promises';

interface Entry {
  readonly at: number;
  readonly order: number;
  readonly work: () => void;
  cancelled: boolean;
}

/** Simulated time. It advances only when all tasks are idle, so long waits cost nothing. */
export class Timeline {
  #now: number;
  #order = 0;
  /** A heap, ordered by time and then by insertion. */
  readonly #heap: Entry[] = [];

  constructor(start: number) {
    this.#now = start;
  }

  /** ms since 1970. */
  now(): number {
    return this.#now;
  }

  /** Schedules the work after the given ms. The returned function cancels it. */
  after(ms: number, work: () => void): () => void {
    const entry = { at: this.#now + Math.max(0, Math.round(ms)), order: this.#order++, work, cancelled: false };
    push(this.#heap, entry);
    return () => {
      entry.cancelled = true;
    };
  }

  /** Advances time until the promise settles. Throws if it is still pending when nothing more is scheduled. */
  async until<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const done = () => {
      settled = true;
    };
    promise.then(done, done);
    for (;;) {
      await quiet();
      if (settled) return promise;
      if (!this.#advance()) throw new Error('it waits for something that will never come');
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.after(ms, resolve));
  }

  /** Advances to the next scheduled time and runs everything that is due. */
  #advance(): boolean {
    while (this.#heap[0]?.cancelled) pop(this.#heap);
    const first = this.#heap[0];
    if (first === undefined) return false;
    this.#now = first.at;
    while (this.#heap[0] !== undefined && this.#heap[0].at === this.#now) {
      const entry = pop(this.#heap);
      if (entry !== undefined && !entry.cancelled) entry.work();
    }
    return true;
  }
}

const isBefore = (one: Entry, other: Entry): boolean =>
  one.at < other.at || (one.at === other.at && one.order < other.order);

function push(heap: Entry[], entry: Entry): void {
  let index = heap.length;
  heap.push(entry);
  while (index > 0) {
    const up = (index - 1) >> 1;
    const parent = heap[up];
    if (parent === undefined || isBefore(parent, entry)) break;
    heap[index] = parent;
    index = up;
  }
  heap[index] = entry;
}

function pop(heap: Entry[]): Entry | undefined {
  const first = heap[0];
  const last = heap.pop();
  if (first === undefined || last === undefined || heap.length === 0) return first;
  let index = 0;
  for (;;) {
    let down = index * 2 + 1;
    const [left, right] = [heap[down], heap[down + 1]];
    if (left === undefined) break;
    let child = left;
    if (right !== undefined && isBefore(right, left)) {
      child = right;
      down += 1;
    }
    if (isBefore(last, child)) break;
    heap[index] = child;
    index = down;
  }
  heap[index] = last;
  return first;
}
