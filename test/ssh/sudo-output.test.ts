import { expect, it } from 'vitest';
import type { ExecOptions, Host } from '../../src/ssh/host.js';
import { runPastSudo } from '../../src/ssh/sudo-output.js';
import { random as seeded } from '../operations/simulation/random.js';

const mark = 'rabbitctl-sudo-mark-12-34';

/** A host that prints `stdout` in chunks of `size` bytes. */
const printing = (stdout: string, size = 1, code = 3) =>
  ({
    async run(_: readonly string[], { onOutput }: ExecOptions) {
      const bytes = Buffer.from(stdout);
      for (let at = 0; at < bytes.length; at += size) await onOutput?.('stdout', bytes.subarray(at, at + size));
      return { stdout: onOutput ? '' : stdout, stderr: '', code, seconds: 0 };
    },
  }) as unknown as Host;

it.each(['', 'rabbit', 'rabbitctl-sudo', 'Köln\0\n\nrabbitctl'])(
  '%j arrives unchanged in chunks of any size',
  async (own) => {
    for (const stdout of [own, `${mark}\nWelcome\n${mark} 1 2\n${own}${mark}.Goodbye\n`]) {
      expect(await runPastSudo(printing(stdout), [], {})).toMatchObject({ stdout: own, code: 3 });
      for (let size = 1; size <= stdout.length; size++) {
        const chunks: Uint8Array[] = [];
        await runPastSudo(printing(stdout, size), [], { onOutput: (_, chunk) => void chunks.push(chunk) });
        expect(Buffer.concat(chunks).toString()).toBe(own);
      }
    }
  },
);

const sampleLine = (sample: string) => `rabbitctl-sudo-sample-${Buffer.from(sample).toString('base64')}\n`;

it('removes the text of a sample with other numbers and ids, for any output and chunking', async () => {
  const first = Number(process.env.RABBITCTL_SEED ?? 1);
  for (let seed = first; seed < first + 2000; seed++) {
    const random = seeded(seed);
    const words = (choices: readonly string[]) => [0, 1, 2].map(() => random.pick(choices)).join('');
    const text = () => words(['', '', 'pid # (a.*b)\n', 'Köln ', '\n', 'from 10.0.#.1 port\n', '[\\$]']);
    const [before, after] = [text(), text()];
    const around = (own: string) => {
      const fill = (pam: string) => pam.replaceAll('#', () => random.pick(['7', '42', '4194304', 'f3a9-c0de']));
      return fill(before) + own + fill(after);
    };
    const own = words(['', '12', '\0', '日本\n', 'KILL\n', before, after, 'x'.repeat(100)]);
    const probe = /(^|\n)$/.test(before) ? random.pick(['KILL\n', '4.0.5\n']) : 'KILL\n';
    const stdout = sampleLine(around(probe)) + around(own);
    const chunks: Uint8Array[] = [];
    const host = printing(stdout, random.pick([1, 2, 7, 64, 9999]));
    await runPastSudo(host, [], { onOutput: (_, chunk) => void chunks.push(chunk) });
    const whole = await runPastSudo(host, [], {});
    expect([Buffer.concat(chunks).toString(), whole.stdout], `seed ${seed}`).toEqual([own, own]);
  }
});

it('a number at the edge of the text takes no digits from the output', async () => {
  const stdout = `${sampleLine('pid 12KILL\n34 done')}pid 56100078 done`;
  expect((await runPastSudo(printing(stdout), [], {})).stdout).toBe('1000');
});

it.each([
  ['Hello\nKILL\nBye\n', 'Hi\nown\nBye\n', 'Hi\nown\n'],
  ['Hello\nKILL\nBye\n', 'Hello\nown\nCiao\n', 'own\nCiao\n'],
  ['Hello\nKILL\n', 'own\n', 'own\n'],
  ['KILL\n9999 close\n', '[]\n10001 close\n', '[]\n1'],
  ['', 'Hello\nown\n', 'Hello\nown\n'],
])('with the sample %j, the stream %j loses no output and gets one warning', async (sample, rest, stdout) => {
  const host = printing(sampleLine(sample) + rest);
  const expected = { stdout, stderr: expect.stringMatching(/^warning: stdout may contain .*\n$/) };
  expect(await runPastSudo(host, [], {})).toMatchObject({ ...expected, code: 3 });
  const streamed = { stdout: '', stderr: '' };
  await runPastSudo(host, [], {
    onOutput(stream, chunk) {
      streamed[stream] += String(chunk);
    },
  });
  expect(streamed).toEqual(expected);
});

it("sudo's refusal after a sample gets no warning", async () => {
  expect(await runPastSudo(printing(sampleLine('Hello\nKILL\n'), 1, 1), [], {})).toMatchObject({
    code: 1,
    stdout: '',
    stderr: '',
  });
});

it('a line streams at once although the sample has text after the command', async () => {
  const chunks: Uint8Array[] = [];
  const host = printing(`${sampleLine('KILL\nBye\n')}Streaming\nBye\n`, 1);
  await runPastSudo(host, [], { onOutput: (_, chunk) => void chunks.push(chunk) });
  expect(chunks.map(String)).toEqual([...'Streaming\n']);
});

it('a whole line streams at once although the text after the command starts with a date', async () => {
  const chunks: Uint8Array[] = [];
  const host = printing(`${sampleLine('KILL\n2026-01-01 close\n')}one\ntwo\n2026-01-02 close\n`, 1);
  await runPastSudo(host, [], { onOutput: (_, chunk) => void chunks.push(chunk) });
  expect(chunks.map(String)).toEqual(['one\n', 'two\n']);
});
