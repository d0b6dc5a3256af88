import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { fitInotifyLimit } from '../lab/inotify-limit.ts';

function machineWith(limit: number) {
  const place = mkdtempSync(join(tmpdir(), 'rabbitctl-inotify-'));
  onTestFinished(() => rmSync(place, { recursive: true }));
  const files = { limit: join(place, 'limit'), note: join(place, 'note') };
  const lines: string[] = [];
  const set = (value: number) => writeFileSync(files.limit, `${value}\n`);
  const limitWith = async (hosts: number) => {
    await fitInotifyLimit(
      () => hosts,
      (line) => lines.push(line),
      files,
    );
    return Number(readFileSync(files.limit, 'utf8'));
  };
  set(limit);
  return { limitWith, set, lines };
}

it('raises the limit only while the hosts of all labs need it, and says so', async () => {
  const { limitWith, lines } = machineWith(128);
  const limits: number[] = [];
  for (const hosts of [3, 20, 23, 26, 23, 20, 0]) limits.push(await limitWith(hosts));
  expect(limits).toEqual([128, 128, 1024, 1024, 1024, 128, 128]);
  expect(lines).toEqual([expect.stringContaining('from 128 to 1024'), expect.stringContaining('restored to 128')]);
});

it('restores the first value if several labs raise it at once', async () => {
  const { limitWith } = machineWith(128);
  await Promise.all([23, 26, 300].map(limitWith));
  expect(await limitWith(0)).toBe(128);
});

it('keeps a limit that the administrator has set meanwhile', async () => {
  const { limitWith, set } = machineWith(128);
  await limitWith(30);
  set(8192);
  expect(await limitWith(0)).toBe(8192);
});
