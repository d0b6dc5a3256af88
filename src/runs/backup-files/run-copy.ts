import { CheckFailed } from '../../errors.ts';
import { runPastSudo } from '../../ssh/sudo/run-past-sudo.ts';
import { asOwnerArgv } from '../../ssh/sudo.ts';
import { megabytes } from '../../text/quantities.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { withTimeLimit } from '../engine/wait-until.ts';

/**
 * Runs a program that copies a node's data, and shows its progress. The program reports on stderr: `rabbitctl-size:N`
 * in kB, and `rabbitctl-records:N` in tar's records. The state's limit counts the time without any output. Throws
 * CheckFailed, TimedOut, and the errors of `runPastSudo` and `write`.
 */
export async function runCopy(
  context: NodeContext,
  argv: readonly string[],
  write?: (chunk: Uint8Array) => Promise<void>,
): Promise<void> {
  const { member, engine, timeout } = context;
  const stderr = new CopyOutput(byteProgress(context, write === undefined ? 'copied' : 'downloaded'));
  const ended = new AbortController();
  const copy = (progressed: () => void) =>
    runPastSudo(member.node.host, asOwnerArgv(argv), {
      signal: AbortSignal.any([engine.signal, ended.signal]),
      onOutput: (stream, chunk) => {
        progressed();
        return stream === 'stdout' ? write?.(chunk) : stderr.take(Buffer.from(chunk).toString());
      },
    });
  const { code } = await engine.stopwatch
    .waiting(() => withTimeLimit(engine.clock, timeout, copy))
    .catch((error: unknown) => {
      ended.abort();
      throw error;
    });
  if (code === 0) return;
  throw new CheckFailed(`the backup of ${member.name} failed with code ${code}`, {
    node: member.name,
    hint: stderr.messages,
  });
}

type ShowBytes = (bytes: number, total: number) => void;

/** Returns a function that shows `copied 512 of 2048 MB`, at most once a second. */
export function byteProgress({ engine, report }: NodeContext, verb: string): ShowBytes {
  let shownAt = Number.NEGATIVE_INFINITY;
  return (bytes, total) => {
    if (engine.clock.now() - shownAt < 1000) return;
    shownAt = engine.clock.now();
    // The total is an estimate, which lacks tar's headers.
    report(`${verb} ${Math.floor(bytes / 1e6)} of ${megabytes(Math.max(bytes, total))}`);
  };
}

const recordBytes = 10_240;

/** Separates the lines about progress from the program's messages. */
export class CopyOutput {
  readonly #show: ShowBytes;
  readonly #messages: string[] = [];
  #openLine = '';
  #total = 0;

  constructor(show: ShowBytes) {
    this.#show = show;
  }

  take(text: string): void {
    const lines = (this.#openLine + text).split('\n');
    this.#openLine = lines.pop() ?? '';
    for (const line of lines) {
      const [, kind, count] = /rabbitctl-(size|records):(\d+)$/.exec(line) ?? [];
      if (kind === 'size') this.#total = Number(count) * 1024;
      if (kind === undefined) this.#messages.push(line);
      else this.#show(kind === 'size' ? 0 : Number(count) * recordBytes, this.#total);
    }
  }

  get messages(): string {
    return [...this.#messages, this.#openLine].join('\n').trim();
  }
}
