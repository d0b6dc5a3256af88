import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ExecOptions, Host } from '../../src/ssh/host.ts';
import { runPastSudo } from '../../src/ssh/sudo/run-past-sudo.ts';
import { listOf, seeded, textOf } from '../helpers/properties.ts';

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
  const text = textOf(['', '', 'pid # (a.*b)\n', 'Köln ', '\n', 'from 10.0.#.1 port\n', '[\\$]'], 3, 3);
  const ids = ['7', '42', '4194304', 'f3a9-c0de'];
  const property = fc.property(
    text,
    text,
    listOf([0, 1, 2, 3, 4, 5, 6, 7], 3, 3),
    listOf(ids, 12, 12),
    fc.constantFrom('KILL\n', '4.0.5\n'),
    fc.constantFrom(1, 2, 7, 64, 9999),
    async (before, after, chosen, values, answer, size) => {
      let used = 0;
      const around = (own: string) => {
        const fill = (pam: string) => pam.replaceAll('#', () => values[used++] ?? '');
        return fill(before) + own + fill(after);
      };
      const pieces = ['', '12', '\0', '日本\n', 'KILL\n', before, after, 'x'.repeat(100)];
      const own = chosen.map((index) => pieces[index]).join('');
      const probe = /(^|\n)$/.test(before) ? answer : 'KILL\n';
      const stdout = sampleLine(around(probe)) + around(own);
      const chunks: Uint8Array[] = [];
      const host = printing(stdout, size);
      await runPastSudo(host, [], { onOutput: (_, chunk) => void chunks.push(chunk) });
      const whole = await runPastSudo(host, [], {});
      expect([Buffer.concat(chunks).toString(), whole.stdout]).toEqual([own, own]);
    },
  );
  await fc.assert(property, seeded(2000));
});

it('a number at the edge of the text takes no digits from the output', async () => {
  const stdout = `${sampleLine('pid 12KILL\n34 done')}pid 561000\n78 done`;
  expect((await runPastSudo(printing(stdout), [], {})).stdout).toBe('1000\n');
});

/** Runs with streamed output, and collects it. `result` is the exit code or the error. */
async function streamed(host: Host) {
  const seen = { stdout: '', stderr: '' };
  const onOutput: ExecOptions['onOutput'] = (stream, chunk) => {
    seen[stream] += String(chunk);
  };
  const result = await runPastSudo(host, [], { onOutput }).then(
    ({ code }) => code,
    (error) => error,
  );
  return { ...seen, result };
}

describe.each([
  ['Hello\nKILL\nBye\n', 'Hi\nown\nBye\n'],
  ['Hello\nKILL\nBye\n', 'Hello\nown\nCiao\n'],
  ['Hello\nKILL\nBye\n', `Hello\nown\n${'A long goodbye\n'.repeat(100)}`],
  ['Hello\nKILL\n', 'own\n'],
  ['KILL\n9999 close\n', '[]\n10001 close\n'],
  ['Audited: 4.0.5\n', 'Audited: own\n'],
])('with the sample %j, a stream that differs (%#) stays out of stdout', (sample, rest) => {
  it('and a success becomes an error', async () => {
    const host = printing(sampleLine(sample) + rest, 1, 0);
    const error = { exitCode: 69, message: expect.stringContaining('the command succeeded') };
    await expect(runPastSudo(host, [], {})).rejects.toMatchObject(error);
    expect(await streamed(host)).toMatchObject({ stdout: '', result: error });
  });

  it('unless the caller only parses it', async () => {
    const output = await runPastSudo(printing(sampleLine(sample) + rest, 1, 0), [], { toleratesText: true });
    expect(output).toMatchObject({ code: 0, stdout: expect.stringMatching(/own|\[\]/) });
  });

  it("and sudo's refusal keeps its stderr", async () => {
    const host = printing(sampleLine(sample) + rest, 1, 1);
    expect(await runPastSudo(host, [], {})).toMatchObject({ code: 1, stdout: '', stderr: '' });
  });

  it('and a failure keeps its exit code, with one warning', async () => {
    const code = 3;
    const host = printing(sampleLine(sample) + rest, 1, code);
    const expected = { stdout: '', stderr: expect.stringMatching(/^warning: stdout is withheld.*\n$/) };
    expect(await runPastSudo(host, [], {})).toMatchObject({ ...expected, code });
    expect(await streamed(host)).toEqual({ ...expected, result: code });
  });
});

it('a long stream passes on, but never its unknown closing text', async () => {
  const own = 'own line\n'.repeat(30_000);
  const sample = sampleLine('KILL\nBye\n');
  expect(await streamed(printing(`${sample}${own}Bye\n`, 4096, 0))).toEqual({ stdout: own, stderr: '', result: 0 });
  const { stdout, result } = await streamed(printing(`${sample}${own}Ciao\n`, 4096, 0));
  expect([own.startsWith(stdout), stdout.length > own.length / 2, result.exitCode]).toEqual([true, true, 69]);
});

it.each(['', 'vendor+v4\n'])('without a usable sample (%j), output passes with one warning', async (sample) => {
  const host = printing(`${sampleLine(sample)}own\n`, 1, 0);
  const expected = { stdout: 'own\n', stderr: expect.stringMatching(/^warning: stdout may contain .*\n$/) };
  expect(await runPastSudo(host, [], {})).toMatchObject({ ...expected, code: 0 });
  expect(await streamed(host)).toEqual({ ...expected, result: 0 });
});

it('a script that refuses to run its program gives an error and no output', async () => {
  const host = printing('rabbitctl-sudo-sample-!\n', 1, 111);
  const error = { exitCode: 77, message: expect.stringContaining('the command did not run') };
  await expect(runPastSudo(host, [], {})).rejects.toMatchObject(error);
  expect(await streamed(host)).toMatchObject({ stdout: '', stderr: '', result: error });
});

it("sudo's refusal after a sample gets no warning", async () => {
  expect(await runPastSudo(printing(sampleLine('Hello\nKILL\n'), 1, 1), [], {})).toMatchObject({
    code: 1,
    stdout: '',
    stderr: '',
  });
});

it('an endless command streams at once although the sample has text after the command', async () => {
  const chunks: Uint8Array[] = [];
  const host = printing(`${sampleLine('KILL\nBye\n')}Streaming\nBye\n`, 1);
  await runPastSudo(host, [], { isEndless: true, onOutput: (_, chunk) => void chunks.push(chunk) });
  expect(chunks.map(String)).toEqual([...'Streaming\n']);
});

it('an endless command streams each line at once although the text after the command starts with a date', async () => {
  const chunks: Uint8Array[] = [];
  const host = printing(`${sampleLine('KILL\n2026-01-01 close\n')}one\ntwo\n2026-01-02 close\n`, 1);
  await runPastSudo(host, [], { isEndless: true, onOutput: (_, chunk) => void chunks.push(chunk) });
  expect(chunks.map(String)).toEqual(['one\n', 'two\n']);
});
