import type { Host, Output, RunOptions } from './host.js';
import { MarkedOutput } from './marks.js';

const sudoMarkPrefix = 'rabbitctl-sudo-mark-';

/**
 * Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts).
 * `sudo_prints OPTIONS…` succeeds if PAM has such a module and sudo allows a shell. Other machines keep their plain sudo log.
 * `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
 */
export const sudoMarks = `
sudo_prints() {
  [ ! -t 1 ] &&
    grep -qsE '^[^#]*pam_(echo|exec|lastlog|mail|motd|python|script)' /etc/pam.d/sudo /etc/pam.d/common-* /etc/pam.d/system-auth 2>/dev/null &&
    sudo -n -l "$@" -- sh >/dev/null 2>&1
}
sudo_marked() {
  user=$1 mark=${sudoMarkPrefix}$$-$(date +%s%N); shift
  echo "$mark"
  exec sudo -n -u "$user" -- sh -c 'trap : HUP INT TERM; echo "$1 $PPID $$"; (shift; exec "$@"); code=$?; printf %s. "$1"; exit $code' sh "$mark" "$@"
}
`;

/** `host.run` for a script that may call `sudo_marked`: stdout has only the program's own output. */
export async function runPastSudo(host: Host, argv: readonly string[], options: RunOptions): Promise<Output> {
  const filter = new SudoFilter();
  const { onOutput } = options;
  if (onOutput === undefined) {
    const output = await host.run(argv, options);
    if (!output.stdout.startsWith(sudoMarkPrefix)) return output;
    return { ...output, stdout: Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString() };
  }
  const forward = (bytes: Uint8Array) => (bytes.length > 0 ? onOutput('stdout', bytes) : undefined);
  const output = await host.run(argv, {
    ...options,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  await forward(filter.rest());
  return output;
}

/** Passes a stream unchanged, unless its first line names a mark. */
class SudoFilter {
  /** The start of the stream, buffered while it may still be the mark line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #marked: MarkedOutput | undefined;

  take(chunk: Uint8Array): Uint8Array {
    if (this.#head === undefined) return this.#marked?.take(chunk) ?? chunk;
    const head = Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    if (!sudoMarkPrefix.startsWith(head.toString('latin1', 0, sudoMarkPrefix.length))) return head;
    const end = head.indexOf('\n');
    if (end === -1) {
      this.#head = head;
      return Buffer.alloc(0);
    }
    this.#marked = new MarkedOutput(head.toString('latin1', 0, end));
    return this.#marked.take(head.subarray(end + 1));
  }

  rest(): Uint8Array {
    return this.#head ?? this.#marked?.rest() ?? Buffer.alloc(0);
  }
}
