import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makePrivateDirectory } from '../../src/system/make-folder.ts';

let place = '';
beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-folders-'));
});
afterEach(() => rmSync(place, { recursive: true }));

it('creates missing parents, accessible only to the owner', () => {
  const folder = join(place, 'a/b');
  expect([makePrivateDirectory(folder), makePrivateDirectory(folder)]).toEqual([true, false]);
  expect([join(place, 'a'), folder].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o700]);
});

it('fails if a file has that name or the folder cannot be created', () => {
  writeFileSync(join(place, 'file'), '');
  expect(() => makePrivateDirectory(join(place, 'file'))).toThrow('EEXIST');
  expect(() => makePrivateDirectory('/proc/none/a')).toThrow('ENOENT');
});
