import type { createWriteStream } from 'node:fs';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, expect, test, vi } from 'vitest';
import { redirectToFile, writeFileAtomically } from '../../src/definitions/definitions-file.ts';
import type { Sink } from '../../src/format/result.ts';

/** Simulates a disk that creates files slowly. */
vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  const slow = {
    ...fs,
    open: (...given: unknown[]) => setTimeout(() => (fs.open as (...all: unknown[]) => void)(...given), 100),
  };
  const create: typeof createWriteStream = (path, options) =>
    fs.createWriteStream(path, { ...(options as object), fs: slow as never });
  return { ...fs, createWriteStream: create };
});

const place = mkdtempSync(join(tmpdir(), 'rabbitctl-whole-'));
afterAll(() => rmSync(place, { recursive: true }));

test('leaves no file if the write fails before the file exists', async () => {
  const chunks = Readable.from([new Uint8Array(1)]).map(() => Promise.reject(new Error('cut short')));
  await expect(writeFileAtomically(join(place, 'backup.json'), chunks)).rejects.toThrow('cut short');
  await new Promise((resolve) => setTimeout(resolve, 300));
  expect(readdirSync(place)).toEqual([]);
});

test('waits for the disk many times without collecting listeners', async ({ onTestFinished }) => {
  const warn = vi.spyOn(process, 'emitWarning');
  onTestFinished(() => warn.mockRestore());
  const file = join(place, 'large.json');
  const start = async (sink: Sink) => {
    for (let count = 0; count < 40; count++) await sink('stdout', Buffer.alloc(100_000));
    return 0;
  };
  await redirectToFile({ kind: 'passed', start }, file, undefined).start(async () => {});
  expect(statSync(file).size).toBe(4_000_000);
  expect(warn).not.toHaveBeenCalled();
});
