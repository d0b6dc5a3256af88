import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Host } from '../../src/ssh/host.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import { quoteWords } from '../../src/text/quote.ts';
import { between, seeded } from '../helpers/properties.ts';
import type { Lab } from '../lab/lab.ts';
import { withLab } from '../lab/with-lab.ts';
import { lastHosts } from './two-hosts.ts';

const runs = 10_000;
/** Argument lists per remote command. One command for each list would take an hour. */
const batch = 100;

const letters = 'abcXYZ019._-/:@%+=, ';
const pieces = [
  ...["'", '"', '`', '$', '\\', '!', '#', '&', ';', '|', '<', '>', '(', ')', '{', '}', '[', ']', '*', '?', '~', '^'],
  ...['\n', '\r', '\t', '\r\n', '$HOME', '$(id)', '`id`', '${x}', "'\\''", '\\\\', '--', '-n', '%s', '!!', '\u001b[2J'],
  ...['é', '日本', '👩‍👩‍👧', '\u202e', '\ufeff', '&&', '||', '2>&1', '<<EOF', '$$', "$'\\n'"],
];
const codePoints = (min: number, max: number) => between(min, max).map((code) => String.fromCodePoint(code));
const piece = fc.oneof(
  fc.constantFrom(...pieces),
  codePoints(1, 0x7f),
  codePoints(0x80, 0xd7ff),
  codePoints(0xe000, 0x10ffff),
  { arbitrary: fc.constantFrom(...letters), weight: 2 },
);
// A newline followed by \u0001 separates two lists, so no word may contain that sequence.
const anyWord = fc.string({ unit: piece, maxLength: 11, size: 'max' }).map((word) => word.replace(/\n\u0001+/g, '\n'));
const anyArgv = fc.array(anyWord, { minLength: 1, maxLength: 6 });

withLab('trixie', 'random arguments', (lab: () => Lab) => {
  let host: Host;

  beforeAll(() => {
    const [{ address }] = lastHosts(lab());
    host = openHost({ host: address, user: 'ops', configFile: lab().sshConfigFile });
  });
  afterAll(() => host?.close());

  /**
   * Makes a shell on the host print each list, one script line per list. It uses the built-in printf, because starting
   * ten thousand programs takes minutes. The script itself is passed as a quoted argument too.
   */
  async function echoOnHost(lists: readonly (readonly string[])[]): Promise<readonly string[]> {
    const lines = lists.map((argv) => `${quoteWords(['printf', '%s\\0', ...argv])}; printf '\\n\\001\\0'`);
    const { stdout, stderr, code } = await host.run(['sh', '-c', lines.join('\n')]);
    expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
    return stdout.split('\n\u0001\0').slice(0, -1);
  }

  test(`${runs} argument lists pass through a shell on the host unchanged`, async () => {
    const lists = await fc.sample(anyArgv, seeded(runs));
    for (let done = 0; done < runs; done += batch) {
      const sent = lists.slice(done, done + batch);
      expect(await echoOnHost(sent)).toEqual(sent.map((argv) => argv.map((word) => `${word}\0`).join('')));
    }
  });

  test('passes 100 kB of JSON in one argument', async () => {
    const json = JSON.stringify({ text: `"'\\ $\`\n${'é日'.repeat(20_000)}` });
    expect(Buffer.byteLength(json)).toBeGreaterThan(100_000);
    const { stdout } = await host.run(['printf', '%s', json]);
    expect(stdout).toBe(json);
  });
});
