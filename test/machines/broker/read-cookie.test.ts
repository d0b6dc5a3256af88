import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, expect, it } from 'vitest';
import { script } from '../../../src/ssh/script.ts';
import { seeded } from '../../helpers/properties.ts';

const directory = mkdtempSync(join(tmpdir(), 'rabbitctl-cookie-'));
afterAll(() => rmSync(directory, { recursive: true }));

function hashOf(content: string): string {
  const file = join(directory, 'cookie');
  writeFileSync(file, content);
  const program = `cookie_file=$1${script('machines/broker/scripts/cookie-in-use.sh')}find_cookie; echo "$cookie_hash"`;
  return execFileSync('sh', ['-c', program, 'sh', file], { encoding: 'utf8' }).trim();
}

it('ignores a line end and the white space after it', async () => {
  const ends = fc.constantFrom('', '\n', '\r', '\r\n', '\n\n', '\n  \r\n ');
  const property = fc.property(fc.string({ minLength: 1 }), ends, (cookie, end) => {
    expect(hashOf(cookie + end)).toBe(createHash('sha256').update(cookie).digest('hex'));
  });
  await fc.assert(property, seeded(40));
});

it.each(['AB ', ' AB', 'AB \n', 'A\nB', '\nAB', 'AB\nmore', 'AB\n\t'])('does not take %j for AB', (content) => {
  expect(hashOf(content)).not.toBe(hashOf('AB'));
});

const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');

it.each([
  ['', '', '', sha256('FILE')],
  ['RABBITMQ_ERLANG_COOKIE=a b/', 'ERLANG_COOKIE=other', 'RABBITMQ_ERLANG_COOKIE', sha256('a b/')],
  ['', 'export RABBITMQ_ERLANG_COOKIE="AB" # shared', 'RABBITMQ_ERLANG_COOKIE', sha256('AB')],
  ['RABBITMQ_ERLANG_COOKIE=AB\nERL_FLAGS=-setcookie CD', '', 'RABBITMQ_ERLANG_COOKIE', sha256('AB')],
  ['RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS=-setcookie CD +S 1', '', '-setcookie', sha256('CD')],
  ['', "SERVER_START_ARGS='+S 1 -setcookie CD'", '-setcookie', sha256('CD')],
  ['', '# SERVER_START_ARGS="-setcookie CD"', '', sha256('FILE')],
  ['', 'ERLANG_COOKIE=$(cat /run/secret)', 'RABBITMQ_ERLANG_COOKIE', ''],
])('finds the cookie in use with the environment %j and the settings %j', (environment, settings, setting, hash) => {
  writeFileSync(join(directory, 'cookie'), 'FILE');
  writeFileSync(join(directory, 'env'), `${settings}\n`);
  const variables = 'cookie_file=$1/cookie env_file=$1/env environment=$2';
  const program = `${variables}${script('machines/broker/scripts/cookie-in-use.sh')}find_cookie; echo "$cookie_setting,$cookie_hash"`;
  expect(execFileSync('sh', ['-c', program, 'sh', directory, environment]).toString()).toBe(`${setting},${hash}\n`);
});
