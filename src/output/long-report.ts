import { printJson } from '../api/json.js';
import type { Term } from '../format/term.js';
import { visibleJson } from '../format/visible.js';
import { convert, type Reading, type Shape } from './shape.js';
import type { Data, DataObject } from './terms.js';
import { indented } from './writers.js';

const batchSize = 1000;

/** Yields the text of `--output json` for a report, and converts its lists a batch at a time. */
export function* longReportJson(members: object, shape: Shape, reading: Reading): Generator<string, void> {
  const lists = new Map(Object.entries(members).filter(([, member]) => isIterable(member)));
  const outline = { ...members, ...Object.fromEntries([...lists.keys()].map((key) => [key, []])) };
  const converted = (more: object) => convert(shape, { ...outline, ...more } as Term, reading) as DataObject;
  for (const [position, [key, value]] of Object.entries(converted({})).entries()) {
    yield `${position === 0 ? '{' : ','}\n  ${printJson(key)}: `;
    let count = 0;
    for (const batch of batchesOf(lists.get(key) ?? [])) {
      const items = converted({ [key]: batch })[key] as readonly Data[];
      yield visibleJson(items.map((item) => `${count++ === 0 ? '[' : ','}\n    ${indented(item, '    ')}`).join(''));
    }
    yield count > 0 ? '\n  ]' : visibleJson(indented(value, '  '));
  }
  yield '\n}\n';
}

const isIterable = (value: unknown): boolean => typeof value === 'object' && value !== null && Symbol.iterator in value;

function* batchesOf(items: Iterable<unknown>): Generator<readonly unknown[], void> {
  let batch: unknown[] = [];
  for (const item of items) {
    if (batch.push(item) < batchSize) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}
