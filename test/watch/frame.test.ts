import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Frame, type Line, segment } from '../../src/watch/layout.ts';
import { type Size, screenLines } from '../../src/watch/screen-lines.ts';
import { between, seeded } from '../helpers/properties.ts';
import { queueRecord, record, stateOf } from './records.ts';
import { Grid } from './screen.ts';

const size: Size = { columns: 20, rows: 3 };
const lines = (...texts: readonly string[]): readonly Line[] => texts.map((text) => [segment(text)]);

test('sends only the differences', () => {
  const frame = new Frame(false);
  expect(frame.update(lines('one 1', 'two', 'three'), size)).toBe(
    '\x1b[0m\x1b[2J\x1b[1;1Hone 1\x1b[2;1Htwo\x1b[3;1Hthree',
  );
  expect(frame.update(lines('one 1', 'two', 'three'), size)).toBe('');
  expect(frame.update(lines('one 2', 'two', 'three'), size)).toBe('\x1b[1;5H2');
  expect(frame.update(lines('one', 'two', 'threefold'), size)).toBe('\x1b[1;4H\x1b[K\x1b[3;6Hfold');
  expect(frame.update(lines('one', 'two', 'threefold'), { columns: 21, rows: 3 })).toMatch(/^\x1b\[0m\x1b\[2J/);
});

test('sends colours only if enabled, but always bold and reverse', () => {
  const tones: readonly Line[] = [[segment('a', 'bad'), segment('b', 'title'), segment('c', 'chosen')]];
  expect(new Frame(true).update(tones, size)).toContain('\x1b[31ma\x1b[39m\x1b[1mb\x1b[22m\x1b[7mc\x1b[27m');
  expect(new Frame(false).update(tones, size)).toContain('Ha\x1b[1mb\x1b[22m\x1b[7mc\x1b[27m');
});

test('any sequence of frames gives the same screen as a full redraw', async () => {
  const names = ['注文キュー', 'orders', 'e\u0301le\u0300ve', 'a注b文c', 'x'.repeat(70), '   ', 'キ', 'ab'];
  const at = { columns: 80, rows: 24 };
  const lists = fc.uniqueArray(fc.tuple(fc.constantFrom(...names), between(0, 999_999)), {
    selector: ([name]) => name,
    maxLength: names.length,
  });
  const property = fc.property(fc.array(lists, { minLength: 2, maxLength: 6 }), (steps) => {
    const frame = new Frame(true);
    const grid = new Grid(80, 24);
    for (const [step, list] of steps.entries()) {
      const longest = list.map(([name, messages]) => queueRecord(name, messages));
      const { queues } = record();
      const one = record(step, { queues: queues && { ...queues, longest }, problem: null });
      const shown = screenLines(stateOf([one]), at);
      grid.write(frame.update(shown, at));
      const anew = new Grid(80, 24);
      anew.write(new Frame(true).update(shown, at));
      expect(grid.text).toEqual(anew.text);
    }
  });
  await fc.assert(property, seeded(20));
});
