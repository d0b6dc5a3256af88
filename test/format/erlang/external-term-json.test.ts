import { expect, test } from 'vitest';
import { externalTermJson } from '../../../src/format/erlang/external-term-json.ts';

test.each([
  [100, 'Latin-1', '83640004636166e9'],
  [115, 'Latin-1', '837304636166e9'],
  [118, 'UTF-8', '83760005636166c3a9'],
  [119, 'UTF-8', '837705636166c3a9'],
])('reads an atom with tag %i as %s', (_tag, _encoding, hex) => {
  expect(externalTermJson(Buffer.from(hex, 'hex'))).toBe('"café"');
});
