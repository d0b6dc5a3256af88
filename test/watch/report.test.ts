import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { formatBytes } from '../../src/watch/format-numbers.ts';
import type { WatchRecord } from '../../src/watch/record.ts';
import { chartFigure } from '../../src/watch/report-chart.ts';
import { ReportWriter, Slots } from '../../src/watch/report-writer.ts';
import { nodeRecord, noon, queueRecord, record } from './records.ts';

async function pageOf(records: readonly WatchRecord[]): Promise<string> {
  const path = join(mkdtempSync(join(tmpdir(), 'rabbitctl-report-')), 'out.html');
  const writer = new ReportWriter(path);
  for (const one of records) writer.add(one);
  expect(await writer.write()).toBe(true);
  return readFileSync(path, 'utf8');
}

const hour = Array.from({ length: 1800 }, (_, at) => record(at * 2));

test('turns an hour into one self-contained page', async () => {
  const page = await pageOf(hour);
  const text = page.replaceAll(/<svg.*?<\/svg>/gs, '');
  expect(text).toContain(
    '2026-11-30 12:00:00 to 2026-11-30 12:59:58 UTC, 1800 records. Each point is the worst value in 8 s.',
  );
  expect(page.match(/<svg /g)).toHaveLength(10);
  expect(page).not.toMatch(/(?:src|href)=|url\(|@import|<script|https?:/);
  expect(page).toContain("default-src 'none'");
  expect(page.length).toBeLessThan(400_000);
  expect(page).not.toMatch(/NaN|undefined|Infinity|null/);
});

test('escapes untrusted names', async () => {
  const evil = '<img src=x onerror=alert(1)>"\'&\u202e';
  const page = await pageOf([
    record(0, {
      cluster: evil,
      nodes: [nodeRecord(evil, { version: evil })],
      queues: { time: '', count: 1, sorted_by: 'messages', longest: [queueRecord(evil, 5, { vhost: evil })] },
      events: [{ time: record().time, kind: 'down', node: evil, message: `${evil} is down` }],
    }),
  ]);
  expect(page).not.toContain('<img');
  expect(page).not.toContain('\u202e');
  expect(page).toContain('&lt;img src=x onerror=alert(1)&gt;&quot;&#39;&amp;\\u{202e} in &lt;img');
  expect(page).toContain('<tr class="bad"><td>2026-11-30 12:00:00</td><td>&lt;img');
});

test('omits charts without data and keeps gaps', async () => {
  const nothing = record(2, { answered_by: null, statistics_time: null, queues: null, problem: 'connection refused' });
  const empty = Object.fromEntries(Object.keys(nothing.rates).map((name) => [name, null])) as WatchRecord['rates'];
  expect(await pageOf([{ ...nothing, rates: empty }])).not.toContain('Messages per second');
  const page = await pageOf([record(0), { ...nothing, rates: empty }, record(4)]);
  expect(page).toMatch(/<path class="line c0" d="M64 [\d.]+h0\.1M712 [\d.]+h0\.1"\/>/);
});

test('writes no page without records', async () => {
  expect(await new ReportWriter('/dev/null/x').write()).toBe(false);
});

test('keeps at most 600 slots, each with its worst value', () => {
  const slots = new Slots(noon, 1000);
  for (let at = 0; at < 10_000; at++) {
    slots.add('most', noon + at * 1000, at === 5000 ? 99 : 1);
    slots.add('least', noon + at * 1000, at === 5000 ? 0 : 7, 'smallest');
  }
  expect([slots.count, slots.width]).toEqual([313, 32_000]);
  expect([slots.peak('most'), Math.min(...slots.series('least').map(Number))]).toEqual([99, 0]);
  expect(slots.series('most').filter((value) => value === 99)).toHaveLength(1);
  expect(slots.series('nobody')).toEqual(Array(313).fill(null));
});

test.each([
  [75.2, '50.0 GiB', '100 GiB'],
  [900, '512 GiB', '1.0 TiB'],
])('a disk with %d GiB free has round marks, and the legend names the lowest value', (free, middle, top) => {
  const lines = [{ label: 'mq1', values: [3 * 2 ** 30, null, free * 2 ** 30] }];
  const figure = chartFigure(
    { title: '', unit: formatBytes, freeBytes: true, lines },
    { start: 0, width: 1, count: 3 },
  );
  for (const text of [`>${middle}<`, `>${top}<`, 'at least 3.0 GiB']) expect(figure).toContain(text);
});
