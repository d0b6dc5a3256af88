import { type CliError, NotPermitted, Unavailable } from '../errors.js';
import type { Host, Output, RunOptions } from './host.js';
import { MarkedOutput } from './marks.js';
import { quoteWord } from './quote.js';

const sudoMarkPrefix = 'rabbitctl-sudo-mark-';

/**
 * Shell functions for a sudo whose PAM modules print to stdout, which is inside the marks of the login (marks.ts).
 * - `sudo_prints OPTIONS…` succeeds if PAM has such a module and sudo allows a shell. Other machines keep their plain sudo log.
 * - `sudo_marked USER PROGRAM…` names a mark in the first line of stdout, and puts that mark around the program's output.
 * - `exec_sudo ARGUMENTS…` needs no shell. sudo writes PAM's messages to its controlling terminal if it has one, so
 * `script` provides one and its text is discarded. The program keeps stdin, stdout and stderr. The arguments pass
 * through variables, which need no quoting. kill.ts follows the program into that terminal's session.
 */
export const sudoMarks = `
pam_prints() {
  [ ! -t 1 ] &&
    grep -qsE '^[^#]*pam_(echo|exec.*stdout|lastlog|mail|motd|python|script)' /etc/pam.d/sudo /etc/pam.d/common-* /etc/pam.d/system-auth 2>/dev/null
}
sudo_prints() { pam_prints && sudo -n -l "$@" -- sh >/dev/null 2>&1; }
exec_sudo() {
  pam_prints && SHELL=/bin/sh script -qec true /dev/null </dev/null >/dev/null 2>&1 || exec sudo -n "$@"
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

/**
 * Runs a program as root: directly for a root login, otherwise through `sudo -n`. A non-zero exit code does not throw.
 * @throws NotPermitted (sudo refuses or needs a password), Unavailable (no sudo), and the errors of Host.run
 */
export const runAsRoot = (host: Host, argv: readonly string[], options: RunOptions = {}): Promise<Output> =>
  runScript(host, asRootScript, argv, options);

/** Like `runAsRoot`, with a script that ends in `asRootScript`. */
async function runScript(host: Host, script: string, argv: readonly string[], options: RunOptions): Promise<Output> {
  const output = await runPastSudo(host, ['sh', '-c', script, 'rabbitctl', ...argv], options);
  const errorLine = output.stderr.trim().split('\n').at(-1) ?? '';
  if (output.code === sudoFailureCode && errorLine.startsWith(sudoFailurePrefix))
    throw sudoError(host.name, errorLine, argv[0] ?? '');
  return output;
}

/** Returns the argv that runs a program as root, for output too large to collect. Run it with `runPastSudo`. */
export const asRootArgv = (argv: readonly string[]): string[] => ['sh', '-c', asRootScript, 'rabbitctl', ...argv];

const sudoFailurePrefix = 'rabbitctl-cannot:';
const sudoFailureCode = 69;

/**
 * Sets LANG because sudo's messages are parsed. Runs `sudo -l` first to distinguish a refusal from the program's own
 * errors.
 */
export const asRootScript = `${sudoMarks}
cannot() { echo "${sudoFailurePrefix} $*" >&2; exit ${sudoFailureCode}; }
cd / || exit
unset LC_ALL LC_MESSAGES LANGUAGE
LANG=C.UTF-8; export LANG
PATH=$PATH:/usr/sbin:/sbin; export PATH
[ "$(id -u)" = 0 ] && exec "$@"
command -v sudo >/dev/null 2>&1 || cannot sudo-missing
said=$(sudo -n -l -- "$1" 2>&1 >/dev/null) || cannot "\${said:-sudo does not allow $1}"
sudo_prints && sudo_marked root "$@"
exec_sudo -- "$@"
`;

function sudoError(host: string, errorLine: string, program: string): CliError {
  const reason = errorLine.slice(sudoFailurePrefix.length).trim();
  if (reason === 'sudo-missing') {
    return new Unavailable(`${host} has no sudo, but root access is required`, {
      hint: 'Log in as root (ssh.user), or install sudo there.',
    });
  }
  const needsPassword = /password|terminal/.test(reason);
  return new NotPermitted(
    `sudo on ${host} ${needsPassword ? 'requires a password to run' : 'does not allow'} ${program}`,
    {
      hint: `${reason}\nAllow it in /etc/sudoers.d on the host: USER ALL=(ALL) NOPASSWD: ALL\nOr log in as root (ssh.user).`,
    },
  );
}

/** Shell function for root scripts that execs a command as rabbitmq. Call it in a subshell if the script must continue. */
export const becomeRabbitmq = `
become_rabbitmq() {
  [ "$(id -un)" = rabbitmq ] && exec "$@"
  HOME=~rabbitmq; export HOME
  command -v runuser >/dev/null 2>&1 && exec runuser -u rabbitmq -- "$@"
  command -v setpriv >/dev/null 2>&1 && exec setpriv --reuid=rabbitmq --regid=rabbitmq --init-groups -- "$@"
  exec su -s /bin/sh -c 'exec "$0" "$@"' -- rabbitmq "$@"
}
`;

/**
 * Runs a program as the user rabbitmq. Use it for all writes to directories which that user can write to: root would
 * follow symlinks planted there, and could overwrite or hand over any file. Needs no sudo if the login user is
 * rabbitmq. Throws the errors of `runAsRoot`.
 */
export const runAsRabbitmq = (host: Host, argv: readonly string[], options: RunOptions = {}): Promise<Output> =>
  runScript(host, asRabbitmqScript, argv, options);

/**
 * Wraps part of a root script to run as rabbitmq (see `runAsRabbitmq`). The part gets the same arguments and returns an
 * exit code.
 */
export const wrapAsRabbitmq = (part: string): string =>
  `(${becomeRabbitmq}become_rabbitmq sh -c ${quoteWord(part)} rabbitctl "$@")`;

export const asRabbitmqScript = `
[ "$(id -un)" = rabbitmq ] && cd / && exec "$@"
set -- sh -c ${quoteWord(`${becomeRabbitmq}become_rabbitmq "$@"`)} rabbitctl "$@"
${asRootScript}`;
