import { mkdtempDisposableSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { writeAtomically } from '../../src/system/write-atomically.ts';

it('replaces a file by a private one, and leaves it unchanged and alone after a failure', () => {
  using place = mkdtempDisposableSync(join(tmpdir(), 'rabbitctl-atomic-'));
  const file = join(place.path, 'plan.json');
  writeAtomically(file, 'one');
  writeAtomically(file, 'two');
  const refuse = () => {
    throw new Error('refused');
  };
  expect(() => writeAtomically(file, 'three', refuse)).toThrow('refused');
  expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual(['two', 0o600]);
  expect(readdirSync(place.path)).toEqual(['plan.json']);
});
