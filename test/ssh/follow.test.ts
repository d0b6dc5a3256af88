import { expect, it } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import { keptStderrBytes, maxStdoutBytes, StderrCollector, StdoutCollector } from '../../src/ssh/follow.ts';

it('collects output unchanged', () => {
  const output = new StdoutCollector('x');
  const bytes = Buffer.from('é🐇');
  for (const byte of bytes) output.take(Buffer.from([byte]));
  expect(output.text).toBe('é🐇');
});

it('refuses endless output', () => {
  const output = new StdoutCollector('rabbitmqctl eval on mq1');
  const chunk = Buffer.alloc(maxStdoutBytes / 4);
  for (let part = 0; part < 4; part += 1) output.take(chunk);
  expect(() => output.take(Buffer.from('x'))).toThrow(Unavailable);
  expect(() => output.take(Buffer.from('x'))).toThrow('rabbitmqctl eval on mq1 printed more than 256 MiB');
});

it('keeps all of a short stderr', () => {
  const complaints = new StderrCollector();
  const text = 'abc'.repeat(keptStderrBytes / 2);
  for (let at = 0; at < text.length; at += 1000) complaints.take(Buffer.from(text.slice(at, at + 1000)));
  expect(complaints.text).toBe(text);
});

it('keeps the start and end of a long stderr, and counts the omitted bytes', () => {
  const complaints = new StderrCollector();
  const lines = Array.from({ length: 50_000 }, (_, number) => `line ${number}\n`);
  for (const line of lines) complaints.take(Buffer.from(line));
  const [first = '', gap = '', last = ''] = complaints.text.split(/\n(… \d+ bytes omitted …)\n/);
  const all = lines.join('');
  expect(all.startsWith(first)).toBe(true);
  expect(all.endsWith(last)).toBe(true);
  expect(first).toHaveLength(keptStderrBytes);
  expect(last.length).toBeGreaterThanOrEqual(keptStderrBytes);
  expect(last.length).toBeLessThan(2 * keptStderrBytes);
  expect(Number(/\d+/.exec(gap))).toBe(all.length - first.length - last.length);
});
