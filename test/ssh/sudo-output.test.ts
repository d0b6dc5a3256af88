import { expect, it } from 'vitest';
import type { Host, RunOptions } from '../../src/ssh/host.js';
import { runPastSudo } from '../../src/ssh/sudo.js';

const mark = 'rabbitctl-sudo-mark-12-34';

/** A host that prints `stdout` in chunks of `size` bytes. */
const printing = (stdout: string, size = 1) =>
  ({
    async run(_: readonly string[], { onOutput }: RunOptions) {
      const bytes = Buffer.from(stdout);
      for (let at = 0; at < bytes.length; at += size) await onOutput?.('stdout', bytes.subarray(at, at + size));
      return { stdout: onOutput ? '' : stdout, stderr: '', code: 3, seconds: 0 };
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
