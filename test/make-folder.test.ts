import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { makePrivateDirectory } from '../src/make-folder.js';

let place = '';
beforeEach(() => {
  place = mkdtempSync(join(tmpdir(), 'rabbitctl-folders-'));
});
afterEach(() => rmSync(place, { recursive: true }));

it('makes what is missing above it, too, for its owner alone', () => {
  const folder = join(place, 'a/b');
  expect([makePrivateDirectory(folder), makePrivateDirectory(folder)]).toEqual([true, false]);
  expect([join(place, 'a'), folder].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o700]);
});

it('a file of that name is a failure, and so is a place where nothing can be made', () => {
  writeFileSync(join(place, 'file'), '');
  expect(() => makePrivateDirectory(join(place, 'file'))).toThrow('EEXIST');
  expect(() => makePrivateDirectory('/proc/none/a')).toThrow('ENOENT');
});
