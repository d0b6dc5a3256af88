import { execFileSync } from 'node:child_process';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { MarkedOutput, markedArgv, newMark } from '../../src/ssh/marks.ts';
import { between, inChunks, seeded } from '../helpers/properties.ts';

/** Filters these bytes in chunks of these sizes. */
function read(mark: string, sent: Buffer, sizes: readonly number[]) {
  const output = new MarkedOutput(mark);
  const own = [...inChunks(sent, sizes)].map((chunk) => output.take(chunk));
  own.push(output.rest());
  return { output, own: Buffer.concat(own) };
}

it('finds the command’s own bytes amid any noise, for any chunking', async () => {
  const mark = 'rabbitctl-mark-20071x';
  /** Any bytes, partial marks, and marks that lack their suffix. */
  const piece = fc.oneof(
    fc.uint8Array({ maxLength: 39 }).map((all) => all.map((byte) => (byte === 0x2e ? 0 : byte))),
    between(0, mark.length).map((length) => Buffer.from(mark.slice(0, length))),
    fc.constant(Buffer.from(`+ exec sh ${mark} tar 12 13\n${mark} 5 x\n${mark} 7\n`)),
  );
  const bytes = fc.array(piece, { maxLength: 5 }).map((pieces) => Buffer.concat(pieces));
  const sizes = fc.constantFrom(1, 6, 66).chain((largest) => fc.array(between(1, largest), { minLength: 1 }));
  // A killed command prints no second mark.
  const ending = fc.option(bytes, { freq: 4, nil: undefined });
  const property = fc.property(
    bytes,
    bytes,
    ending,
    between(1, 99_999),
    sizes,
    (before, own, after, leader, chunks) => {
      const end = after === undefined ? [] : [Buffer.from(`${mark}.`), after];
      const found = read(mark, Buffer.concat([before, Buffer.from(`${mark} ${leader} 4711\n`), own, ...end]), chunks);
      expect(found.own.equals(own)).toBe(true);
      expect(found.output.ids).toEqual({ leader, command: 4711 });
      expect(found.output.noise).toEqual({ before: before.toString(), after: after?.toString() ?? '' });
    },
  );
  await fc.assert(property, seeded(3000));
});

it('holds back only what may be the beginning of the mark', () => {
  const output = new MarkedOutput('mark');
  const take = (text: string) => Buffer.from(output.take(Buffer.from(text))).toString();
  expect(take('Last login\nmark 1 2\nrow 1\n')).toBe('row 1\n');
  expect(take('row 2 ma')).toBe('row 2 ');
  expect(take('ry\n')).toBe('mary\n');
  expect(take('mark')).toBe('');
  expect(take('et\nmark')).toBe('market\n');
  expect(take('.bye\n')).toBe('');
  expect(output.noise).toEqual({ before: 'Last login\n', after: 'bye\n' });
});

it('keeps only the beginning of endless noise', () => {
  const output = new MarkedOutput('mark');
  for (let count = 0; count < 1000; count += 1) output.take(Buffer.alloc(10_000, 'x'));
  expect(output.noise.before).toBe('x'.repeat(2000));
  expect(Buffer.from(output.take(Buffer.from('mark 1 2\nown'))).toString()).toBe('own');
});

it('looks for the same marks that the shell writes', () => {
  const mark = newMark();
  const [program = '', ...words] = markedArgv(['printf', '%s', 'no end of line'], mark);
  const { output, own } = read(mark, execFileSync(program, words, { stdio: 'pipe' }), [7]);
  expect(own.toString()).toBe('no end of line');
  expect(output.ids).toEqual({ leader: expect.any(Number), command: expect.any(Number) });
});
