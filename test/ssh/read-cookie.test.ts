import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { script } from '../../src/ssh/script.js';
import { seeded } from '../properties.js';

const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-cookie-'));
afterAll(() => rmSync(directory, { recursive: true }));

function hashOf(content: string): string {
  const file = join(directory, 'cookie');
  writeFileSync(file, content);
  const program = `cookie_file=$1${script('ssh/scripts/read-cookie.sh')}hash_cookie`;
  return execFileSync('sh', ['-c', program, 'sh', file], { encoding: 'utf8' }).trim();
}

it('ignores a line end and the white space after it', () => {
  const ends = fc.constantFrom('', '\n', '\r', '\r\n', '\n\n', '\n  \r\n ');
  const property = fc.property(fc.string({ minLength: 1 }), ends, (cookie, end) => {
    expect(hashOf(cookie + end)).toBe(createHash('sha256').update(cookie).digest('hex'));
  });
  fc.assert(property, seeded(40));
});

it.each(['AB ', ' AB', 'AB \n', 'A\nB', '\nAB', 'AB\nmore', 'AB\n\t'])('does not take %j for AB', (content) => {
  expect(hashOf(content)).not.toBe(hashOf('AB'));
});
