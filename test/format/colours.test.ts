import { expect, test } from 'vitest';
import { CheckFailed } from '../../src/errors.ts';
import { painter, wantsColour } from '../../src/format/colours.ts';
import { print } from '../../src/format/print.ts';
import { capture, options } from './printing.ts';

test.each([
  [{}, true, false],
  [{ NO_COLOR: '1' }, false, false],
  [{ NO_COLOR: '', FORCE_COLOR: '' }, true, false],
  [{ TERM: 'dumb' }, false, false],
  [{ CI: 'true' }, true, false],
  [{ FORCE_COLOR: '1' }, true, true],
  [{ FORCE_COLOR: 'true', NO_COLOR: '1', TERM: 'dumb' }, true, true],
  [{ FORCE_COLOR: '0' }, false, false],
  [{ FORCE_COLOR: 'false' }, false, false],
])('%j: colour on a terminal is %s, in a pipe %s', (env, terminal, pipe) => {
  expect(wantsColour({ isTTY: true }, env)).toBe(terminal);
  expect(wantsColour({}, env)).toBe(pipe);
  expect(wantsColour({ isTTY: true }, env, false)).toBe(false);
});

test('a painter styles text only with colour', () => {
  expect(painter(true)('x', 'good')).toBe('\x1b[32mx\x1b[39m');
  expect(painter(true)('', 'good')).toBe('');
  expect(painter(false)('x', 'good')).toBe('x');
});

test.each([
  ['string', true],
  ['json', false],
])('forced colour reaches the piped error of a node with formatter %s: %s', async (formatter, coloured) => {
  const streams = capture(false);
  const results = new Map([['rabbit@a', () => Promise.reject(new CheckFailed('no'))]]);
  await print({ kind: 'perNode', results }, options(formatter, { colour: { stdout: true, stderr: true } }), streams);
  expect(streams.err().includes('\x1b[31mError:')).toBe(coloured);
  expect(streams.out()).not.toContain('\x1b');
});

test('tests do not inherit the colour settings of their runner', () => {
  expect([process.env.FORCE_COLOR, process.env.NO_COLOR]).toEqual([undefined, undefined]);
});
