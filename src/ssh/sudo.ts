import { type CliError, NotPermitted, Unavailable } from '../errors.js';
import type { ExecOptions, Host, Output } from './host.js';
import { quoteWord } from './quote.js';
import { script } from './script.js';
import { runPastSudo } from './sudo/run-past-sudo.js';

/**
 * Runs a program as root: directly for a root login, otherwise through `sudo -n`. A non-zero exit code does not throw.
 * @throws NotPermitted (sudo refuses or needs a password), Unavailable (no sudo), and the errors of Host.run
 */
export const runAsRoot = (host: Host, argv: readonly string[], options: ExecOptions = {}): Promise<Output> =>
  runScript(host, asRootScript, argv, options);

/** Like `runAsRoot`, with a script that ends in `asRootScript`. */
async function runScript(host: Host, script: string, argv: readonly string[], options: ExecOptions): Promise<Output> {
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
export const asRootScript = `
cannot() { echo "${sudoFailurePrefix} $*" >&2; exit ${sudoFailureCode}; }
cd / || exit
unset LC_ALL LC_MESSAGES LANGUAGE
LANG=C.UTF-8; export LANG
PATH=$PATH:/usr/sbin:/sbin; export PATH
[ "$(id -u)" = 0 ] && exec "$@"
command -v sudo >/dev/null 2>&1 || cannot sudo-missing
said=$(sudo -n -l -- "$1" 2>&1 >/dev/null) || cannot "\${said:-sudo does not allow $1}"
sudo_prints && sudo_marked root "$@"
prepare_sudo root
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

/** The shell function `become_rabbitmq`. */
export const becomeRabbitmq = script('ssh/scripts/become-rabbitmq.sh');

/**
 * Runs a program as the user rabbitmq. Use it for all writes to directories which that user can write to: root would
 * follow symlinks planted there, and could overwrite or hand over any file. Needs no sudo if the login user is
 * rabbitmq. Throws the errors of `runAsRoot`.
 */
export const runAsRabbitmq = (host: Host, argv: readonly string[], options: ExecOptions = {}): Promise<Output> =>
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
