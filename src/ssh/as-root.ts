import { type CliError, NotPermitted, Unavailable } from '../errors.js';
import type { Host, Output, RunOptions } from './host.js';
import { runPastSudo, sudoMarks } from './sudo-output.js';

/**
 * Runs a program as root: directly for a root login, otherwise through `sudo -n`. A non-zero exit code does not throw.
 * @throws NotPermitted (sudo refuses or needs a password), Unavailable (no sudo), and the errors of Host.run
 */
export const runAsRoot = (host: Host, argv: readonly string[], options: RunOptions = {}): Promise<Output> =>
  runScript(host, asRootScript, argv, options);

/** Like `runAsRoot`, with a script that ends in `asRootScript`. */
export async function runScript(
  host: Host,
  script: string,
  argv: readonly string[],
  options: RunOptions,
): Promise<Output> {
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
exec sudo -n -- "$@"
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
