import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DataError, Defect } from '../../src/errors.ts';
import type { WatchRecord } from '../../src/watch/record.ts';
import { Recording } from '../../src/watch/recording.ts';
import { readRecording, replay } from '../../src/watch/replay.ts';
import { Slots } from '../../src/watch/report-writer.ts';
import { utf16 } from '../helpers/saved-text.ts';
import { QuickClock } from './clusters.ts';
import { nodeRecord, queueRecord, record } from './records.ts';

const file = (text = '') => {
  const path = join(mkdtempSync(join(tmpdir(), 'rabbitctl-watch-')), 'night.ndjson');
  writeFileSync(path, text);
  return path;
};
const all = async (records: AsyncIterable<WatchRecord>) => {
  const found: WatchRecord[] = [];
  for await (const one of records) found.push(one);
  return found;
};

test('replays the recorded data and appends a second recording', async () => {
  const path = file();
  for (const after of [0, 2]) {
    const recording = await Recording.open(path);
    await recording.add(record(after, { cluster: 'a\nb \u2028' }));
    await recording.close();
  }
  expect(await all(readRecording(path))).toEqual([0, 2].map((after) => record(after, { cluster: 'a\nb \u2028' })));
});

test('skips the partial line of a killed recorder', async () => {
  const path = file(`${JSON.stringify(record())}\n\n${JSON.stringify(record(2)).slice(0, 90)}`);
  expect(await all(readRecording(path))).toEqual([record()]);
});

test('continues a recording that was cut at any byte, with or without zeros after it', async () => {
  const whole = record(0, { cluster: 'Köln 🐇' });
  const line = Buffer.from(`${JSON.stringify(whole)}\n`);
  const path = file();
  for (let cut = 0; cut < line.length - 1; cut += cut < 80 ? 1 : 97) {
    const before = cut % 2 === 0 ? [] : [whole];
    writeFileSync(path, Buffer.concat([...before.map(() => line), line.subarray(0, cut), Buffer.alloc(cut % 3)]));
    const recording = await Recording.open(path);
    await recording.add(record(2));
    await recording.close();
    expect(await all(readRecording(path))).toEqual([...before, record(2)]);
  }
});

test.each([JSON.stringify(record()), 'my notes'])('keeps a last line that is not half a record (%#)', async (text) => {
  const path = file(text);
  const recording = await Recording.open(path);
  await recording.add(record(2));
  await recording.close();
  expect(readFileSync(path, 'utf8')).toBe(`${text}\n${JSON.stringify(record(2))}\n`);
});

test.each([
  ['', /is empty/],
  ['nonsense\n', /line 1 of/],
  ['\n{"version":1,"ti', /line 2 of/],
  ['{"version":1}\n{}\n', /line 1 of .* is not a valid rabbitctl watch record/],
  [
    `${JSON.stringify(record())}\nnonsense\n${JSON.stringify(record())}\n`,
    /line 2 of .* is not a valid rabbitctl watch record/,
  ],
  [`{"version":2,"time":"x","nodes":[]}\n`, /line 1/],
])('refuses %j as a recording', async (text, message) => {
  await expect(all(readRecording(file(text)))).rejects.toThrow(message);
  await expect(all(readRecording(file(text)))).rejects.toBeInstanceOf(DataError);
});

test.each([
  ['half a character', (line: string) => Buffer.concat([Buffer.from(`${line}\n{"a":"`), Buffer.of(0xc3)])],
  ['the zeros of a power cut', (line: string) => Buffer.from(`${line}\n\0\0\0\0`)],
  ['both', (line: string) => Buffer.concat([Buffer.from(`${line}\n{"a":"`), Buffer.of(0xc3, 0, 0)])],
  ["PowerShell's UTF-16", (line: string) => utf16(`${line}\r\n`)],
])('reads a recording with %s', async (_, save) => {
  const path = file();
  writeFileSync(path, save(JSON.stringify(record())));
  expect(await all(readRecording(path))).toEqual([record()]);
});

test('refuses a recording in a code page, but not a replacement character in a name', async () => {
  const path = file(`${JSON.stringify(record(0, { cluster: 'K\ufffdln' }))}\n`);
  expect(await all(readRecording(path))).toHaveLength(1);
  writeFileSync(path, `${JSON.stringify(record(0, { cluster: 'Köln' }))}\n`, 'latin1');
  await expect(all(readRecording(path))).rejects.toThrow(`${path} is not valid UTF-8: it may be in a code page`);
});

const without = (key: string) => ({ ...record(2), [key]: undefined });

test.each<readonly [string, object]>([
  ['time', { ...record(2), time: 'x' }],
  ['interval', without('interval')],
  ['interval', { ...record(2), interval: 0 }],
  ...['totals', 'rates', 'events', 'alarms', 'queues', 'nodes'].map((key) => [key, without(key)] as const),
  ['health.level', { ...record(2), health: { level: 'fine' } }],
  ['rates.publish', { ...record(2), rates: { publish: '1' } }],
  ['nodes.memory', { ...record(2), nodes: [{ ...nodeRecord('rabbit@mq1'), memory: undefined }] }],
  [
    'queues.longest.messages',
    { ...record(2), queues: { ...record(2).queues, longest: [queueRecord('q', 'x' as never)] } },
  ],
  ['events.time', { ...record(2), events: [{ time: 'soon', kind: 'up', node: null, message: '' }] }],
])('names the line that has an invalid %s', async (key, odd) => {
  const error = await all(readRecording(file(`${JSON.stringify(record())}\n${JSON.stringify(odd)}\n`))).catch(
    (thrown: unknown) => thrown,
  );
  expect(error).toBeInstanceOf(DataError);
  expect(error).toMatchObject({
    message: expect.stringContaining('line 2 of'),
    hint: expect.stringContaining(`The field ${key} does not match`),
  });
});

test('finishes a chart with an invalid time', () => {
  expect(() => new Slots(Number.NaN, 1000)).toThrow(Defect);
  expect(() => new Slots(0, Number.NaN)).toThrow(Defect);
  expect(() => new Slots(0, 0)).toThrow(Defect);
  expect(() => new Slots(0, 1000).add('x', Number.NaN, 1)).toThrow(Defect);
});

test('reports a missing file', async () => {
  await expect(all(readRecording('/dev/null/x'))).rejects.toThrow(/cannot be read/);
  await expect(Recording.open('/dev/null/x')).rejects.toThrow(/cannot be written/);
});

test('replays at the requested speed and skips long gaps', async () => {
  const path = file([0, 2, 4, 7200].map((after) => `${JSON.stringify(record(after))}\n`).join(''));
  const took = async (speed: number) => {
    const clock = new QuickClock();
    const from = clock.now();
    await all(replay({ file: path, speed, clock, signal: new AbortController().signal }));
    return clock.now() - from;
  };
  expect([await took(1), await took(2), await took(0)]).toEqual([14_000, 12_000, 0]);
  expect(readFileSync(path, 'utf8').split('\n')).toHaveLength(5);
});
