import { printJson } from '../api/json.ts';
import type { Sink } from '../format/result.ts';
import { visibleJson } from '../format/visible.ts';
import { andMore } from '../text/first-few.ts';

/** A list that holds only numbers and makes each item when it is read, so that a million items need little memory. */
export class LazyList<Item> implements Iterable<Item> {
  private readonly indexes: readonly number[];
  private readonly itemAt: (index: number) => Item;

  constructor(indexes: readonly number[], itemAt: (index: number) => Item) {
    this.indexes = indexes;
    this.itemAt = itemAt;
  }

  get length(): number {
    return this.indexes.length;
  }

  *[Symbol.iterator](): Generator<Item, void> {
    for (const index of this.indexes) yield this.itemAt(index);
  }

  first(count: number): readonly Item[] {
    return this.indexes.slice(0, count).map((index) => this.itemAt(index));
  }

  map<Made>(make: (item: Item) => Made): LazyList<Made> {
    return new LazyList(this.indexes, (index) => make(this.itemAt(index)));
  }

  filter(keeps: (item: Item) => boolean): LazyList<Item> {
    return new LazyList(
      this.indexes.filter((index) => keeps(this.itemAt(index))),
      this.itemAt,
    );
  }
}

/** Returns the first lines of a list, and a line that counts the rest. */
export const firstLines = (lines: LazyList<string>, count: number): readonly string[] => [
  ...lines.first(count),
  ...andMore(lines.length - count),
];

/** Yields one line of JSON for an object whose members may be lazy lists. */
export function* jsonPieces(report: object): Generator<string, void> {
  yield '{';
  for (const [position, [key, member]] of Object.entries(report).entries()) {
    yield `${position === 0 ? '' : ','}${JSON.stringify(key)}:`;
    if (member instanceof LazyList) {
      let count = 0;
      yield '[';
      for (const item of member) yield `${count++ === 0 ? '' : ','}${visibleJson(printJson(item))}`;
      yield ']';
    } else yield visibleJson(printJson(member));
  }
  yield '}\n';
}

/** Writes text to stdout in batches, at the pace of the reader. */
export async function writePieces(sink: Sink, pieces: Iterable<string>): Promise<void> {
  let batch = '';
  for (const piece of pieces) {
    batch += piece;
    if (batch.length < 65_536) continue;
    await sink('stdout', Buffer.from(batch));
    batch = '';
  }
  if (batch !== '') await sink('stdout', Buffer.from(batch));
}
