import type { ExecOptions, Host, Output } from './host.js';
import { MarkedOutput } from './marks.js';
import { SampledOutput, samplePrefix } from './pam-sample.js';

/** Starts the first line of stdout if that line names a mark or holds a sample. */
const firstLinePrefix = 'rabbitctl-sudo-';
const sudoMarkPrefix = `${firstLinePrefix}mark-`;

/**
 * Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts).
 * - `sudo_prints OPTIONS…` succeeds if PAM has such a module and sudo allows a shell. Other machines keep their plain sudo log.
 * - `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
 * - `exec_sudo ARGUMENTS…` needs no shell. sudo writes PAM's messages to its controlling terminal if it has one, so
 * `script` provides one and its text is discarded. The program keeps stdin, stdout and stderr. The arguments pass
 * through variables, which need no quoting. kill.ts follows the program into that terminal's session.
 * - `sudo_sample USER [PROGRAM]` precedes `exec_sudo`. If `script` is missing or the module writes to stdout itself, it
 * runs a harmless command and puts its output in the first line of stdout, as a sample of PAM's text (pam-sample.ts).
 * A script sets `unfiltered` if its output does not pass through `runPastSudo`.
 */
export const sudoMarks = `
unfiltered=
pam_has() { grep -qsE "^[^#]*pam_($1)" /etc/pam.d/sudo /etc/pam.d/common-* /etc/pam.d/system-auth 2>/dev/null; }
pam_prints() { [ -z "$unfiltered" ] && pam_has 'echo|exec.*stdout|lastlog|mail|motd|python|script'; }
has_script() { SHELL=/bin/sh script -qec true /dev/null </dev/null >/dev/null 2>&1; }
sudo_prints() { pam_prints && { sudo -n -l "$@" -- sh && sudo -n "$@" -- sh -c :; } </dev/null >/dev/null 2>&1; }
sample_with() (
  user=$1; shift
  sudo -n -l -u "$user" -- "$@" || exit
  sample=$( (exec_sudo -u "$user" -- "$@") && echo .) || exit
  echo "${samplePrefix}$(printf %s "\${sample%.}" | base64 | tr -d '\\n')" >&6
) 6>&1 </dev/null >/dev/null 2>&1
sudo_sample() {
  pam_prints && { pam_has 'python|script' || ! has_script; } || return 0
  sample_with "$1" kill -l 9 || { [ -n "$2" ] && sample_with "$1" "$2" --version; } || echo ${samplePrefix}
}
exec_sudo() {
  pam_prints && has_script || exec sudo -n "$@"
  count=0 words= names=
  for word; do
    count=$((count + 1)); export "word$count=$word"
    words="$words \\"\\$word$count\\"" names="$names word$count"
  done
  SHELL=/bin/sh; export SHELL
  exec script -qec "set --$words; unset$names"'; exec sudo -n "$@" <&3 >&4 2>&5 3<&- 4>&- 5>&-' /dev/null 3<&0 4>&1 5>&2 </dev/null >/dev/null 2>&1
}
sudo_marked() {
  user=$1 mark=${sudoMarkPrefix}$$-$(date +%s%N); shift
  echo "$mark"
  exec sudo -n -u "$user" -- sh -c 'trap : HUP INT TERM; echo "$1 $PPID $$"; (shift; exec "$@"); code=$?; printf %s. "$1"; exit $code' sh "$mark" "$@"
}
`;

/**
 * `host.run` for a script that may call `sudo_marked` or `sudo_sample`: stdout has only the program's own output. If PAM's
 * text cannot be told from that output, stderr gets a warning.
 */
export async function runPastSudo(host: Host, argv: readonly string[], options: ExecOptions): Promise<Output> {
  const filter = new SudoFilter();
  const warning = `warning: stdout may contain text from a PAM module of sudo on ${host.name}. To leave it out, log in as rabbitmq or root (ssh.user), or allow sh in the sudoers file.\n`;
  const { onOutput } = options;
  if (onOutput === undefined) {
    const output = await host.run(argv, options);
    if (!output.stdout.startsWith(firstLinePrefix)) return output;
    const stdout = Buffer.concat([filter.take(Buffer.from(output.stdout)), filter.rest()]).toString();
    // sudo refuses with exit code 1, and callers recognise the refusal by an unchanged stderr.
    const warns = !filter.isExact && stdout !== '' && output.code !== 1;
    return { ...output, stdout, stderr: warns ? warning + output.stderr : output.stderr };
  }
  let hasOutput = false;
  let hasWarned = false;
  const forward = async (bytes: Uint8Array) => {
    hasOutput ||= bytes.length > 0;
    const warns = hasOutput && !filter.isExact && !hasWarned;
    hasWarned ||= warns;
    await Promise.all([
      warns && onOutput('stderr', Buffer.from(warning)),
      bytes.length > 0 && onOutput('stdout', bytes),
    ]);
  };
  const output = await host.run(argv, {
    ...options,
    onOutput: (stream, chunk) => (stream === 'stdout' ? forward(filter.take(chunk)) : onOutput(stream, chunk)),
  });
  await forward(filter.rest());
  return output;
}

/** Passes a stream unchanged, unless its first line names a mark or holds a sample. */
class SudoFilter {
  /** The start of the stream, buffered while it may still be that first line. */
  #head: Buffer | undefined = Buffer.alloc(0);
  #inner: MarkedOutput | SampledOutput | undefined;

  get isExact(): boolean {
    return !(this.#inner instanceof SampledOutput) || this.#inner.isExact;
  }

  take(chunk: Uint8Array): Uint8Array {
    if (this.#head === undefined) return this.#inner?.take(chunk) ?? chunk;
    const head = Buffer.concat([this.#head, chunk]);
    this.#head = undefined;
    const start = head.toString('latin1', 0, samplePrefix.length);
    if (![sudoMarkPrefix, samplePrefix].some((prefix) => prefix.startsWith(start.slice(0, prefix.length)))) return head;
    const end = head.indexOf('\n');
    if (end === -1) {
      this.#head = head;
      return Buffer.alloc(0);
    }
    const line = head.toString('latin1', 0, end);
    this.#inner = line.startsWith(samplePrefix) ? new SampledOutput(line) : new MarkedOutput(line);
    return this.take(head.subarray(end + 1));
  }

  rest(): Uint8Array {
    return this.#head ?? this.#inner?.rest() ?? Buffer.alloc(0);
  }
}
