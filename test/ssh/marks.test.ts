import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { MarkedOutput, markedArgv, newMark } from '../../src/ssh/marks.js';

/** Filters these bytes in chunks whose sizes come from `size`. */
function read(mark: string, sent: Buffer, size: () => number) {
  const output = new MarkedOutput(mark);
  const own: Uint8Array[] = [];
  for (let at = 0; at < sent.length; ) {
    const end = at + Math.max(1, size());
    own.push(output.take(sent.subarray(at, end)));
    at = end;
  }
  own.push(output.rest());
  return { output, own: Buffer.concat(own) };
}

/** Numbers from 0 to below `limit`, the same for the same seed (mulberry32). */
function numbers(seed: number): (limit: number) => number {
  let state = seed;
  return (limit) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % limit;
  };
}

it('finds the command’s own bytes amid any noise, for any chunking', () => {
  const first = Number(process.env.RABBITCTL_SEED ?? 20_071);
  for (let seed = first; seed < first + 3000; seed += 1) {
    const draw = numbers(seed);
    const mark = `rabbitctl-mark-${seed}x`;
    /** Random bytes mixed with partial marks and with marks that lack their suffix. */
    const bytes = () => {
      const pieces = Array.from({ length: draw(6) }, () => [
        Buffer.from(Array.from({ length: draw(40) }, () => draw(256))).map((byte) => (byte === 0x2e ? 0 : byte)),
        Buffer.from(`${mark}.`.slice(0, draw(mark.length + 1))),
        Buffer.from(`+ exec sh ${mark} tar 12 13\n${mark} 5 x\n${mark} 7\n`),
      ]);
      return Buffer.concat(pieces.map((kinds) => kinds[draw(kinds.length)] as Buffer));
    };
    const [before, own, after] = [bytes(), bytes(), bytes()];
    const wasKilled = draw(4) === 0;
    const end = wasKilled ? [] : [Buffer.from(`${mark}.`), after];
    const sent = Buffer.concat([before, Buffer.from(`${mark} ${seed} 4711\n`), own, ...end]);
    const largest = 1 + draw(2) * 5 + draw(2) * 60;
    const found = read(mark, sent, () => draw(largest + 1));
    expect(found.own.equals(own), `RABBITCTL_SEED=${seed}`).toBe(true);
    expect(found.output.ids, `RABBITCTL_SEED=${seed}`).toEqual({ leader: seed, command: 4711 });
    expect(found.output.noise, `RABBITCTL_SEED=${seed}`).toEqual({
      before: before.toString(),
      after: wasKilled ? '' : after.toString(),
    });
  }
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
  const { output, own } = read(mark, execFileSync(program, words), () => 7);
  expect(own.toString()).toBe('no end of line');
  expect(output.ids).toEqual({ leader: expect.any(Number), command: expect.any(Number) });
});
