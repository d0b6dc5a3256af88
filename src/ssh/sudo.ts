import { type CliError, MissingProgram, NotPermitted } from '../errors.ts';
import { toCopy } from '../text/advice.ts';
import { quoteWord } from '../text/quote.ts';
import { type Container, containerText } from './container.ts';
import type { ExecOptions, Host, Output } from './host.ts';
import { script } from './script.ts';
import { runPastSudo } from './sudo/run-past-sudo.ts';

export interface RootOptions extends ExecOptions {
  /** A line for the hint of a refusal, which names what works without root. */
  readonly instead?: string;
}

/**
 * Runs a program as root: directly for a root login, otherwise through `sudo -n`. A non-zero exit code does not throw.
 * @throws NotPermitted (sudo refuses or needs a password), Unavailable (no sudo), and the errors of Host.run
 */
export const runAsRoot = (host: Host, argv: readonly string[], options: RootOptions = {}): Promise<Output> =>
  runScript(host, asRootScript, argv, options);

/**
 * Runs a script about one broker: as root if possible, otherwise as the login user. The script must call `locate_broker`
 * (locate-broker.sh), which refuses a broker of another user. Throws like `runAsRoot`.
 */
export const runAsOwner = (host: Host, argv: readonly string[], options: RootOptions = {}): Promise<Output> =>
  runScript(host, asOwnerScript, argv, { ...options, instead: `${ownerHint}\n${options.instead ?? ''}`.trim() });

async function runScript(
  host: Host,
  script: string,
  argv: readonly string[],
  { instead, ...options }: RootOptions,
): Promise<Output> {
  const output = await runPastSudo(host, ['sh', '-c', script, 'rabbitctl', ...argv], options);
  const errorLine = output.stderr.trim().split('\n').at(-1) ?? '';
  if (output.code !== sudoFailureCode || !errorLine.startsWith(sudoFailurePrefix)) return output;
  if (host.container && errorLine.endsWith('sudo-missing')) throw noRootInContainer(host.container);
  throw sudoError(host.name, errorLine, argv[0] ?? '', instead === undefined ? '' : `\n${instead}`);
}

export const noRootInContainer = (container: Container): CliError =>
  new MissingProgram(`this needs root, but commands in ${containerText(container)} run as another user`, {
    hint: container.engine.rootAdvice,
  });

/** Returns the argv that runs a program as root, for output too large to collect. Run it with `runPastSudo`. */
export const asRootArgv = (argv: readonly string[]): string[] => ['sh', '-c', asRootScript, 'rabbitctl', ...argv];

/** Like `asRootArgv`, for a script of `runAsOwner`. */
export const asOwnerArgv = (argv: readonly string[]): string[] => ['sh', '-c', asOwnerScript, 'rabbitctl', ...argv];

const sudoFailurePrefix = 'rabbitctl-cannot:';
const sudoFailureCode = 69;

/**
 * Sets LANG because sudo's messages are parsed. Runs `sudo -l` first to distinguish a refusal from the program's own
 * errors.
 */
const scriptWith = (withoutRoot: string): string => `
without_root() { ${withoutRoot}; }
cd / || exit
unset LC_ALL LC_MESSAGES LANGUAGE RABBITCTL_NO_ROOT
LANG=C.UTF-8; export LANG
PATH=$PATH:/usr/sbin:/sbin; export PATH
[ "$(id -u)" = 0 ] && exec "$@"
command -v sudo >/dev/null 2>&1 || without_root sudo-missing "$@"
said=$(sudo -n -l -- "$1" 2>&1 >/dev/null) || without_root "\${said:-sudo does not allow $1}" "$@"
sudo_prints && sudo_marked root "$@"
prepare_sudo root
exec_sudo -- "$@"
`;

export const asRootScript = scriptWith(`echo "${sudoFailurePrefix} $1" >&2; exit ${sudoFailureCode}`);
export const asOwnerScript = scriptWith('export RABBITCTL_NO_ROOT="$1"; shift; exec "$@"');

const ownerHint =
  'A login as the user who runs the broker is enough, except to change packages or to stop and start a systemd service.';

function sudoError(host: string, errorLine: string, program: string, alternative: string): CliError {
  const reason = errorLine.slice(sudoFailurePrefix.length).trim();
  if (reason === 'sudo-missing') {
    return new MissingProgram(`${host} has no sudo, but root access is required`, {
      hint: `Log in as root (ssh.user), or install sudo there.${alternative}`,
    });
  }
  if (requiresTty(reason)) return ttyRequired(host, reason);
  const needsPassword = /password|terminal/.test(reason);
  return new NotPermitted(
    `sudo on ${host} ${needsPassword ? 'requires a password to run' : 'does not allow'} ${program}`,
    {
      hint: `${reason}\nAllow it in /etc/sudoers.d on the host: ${toCopy('USER ALL=(ALL) NOPASSWD: ALL')}\nOr log in as root (ssh.user).${alternative}`,
    },
  );
}

export const requiresTty = (sudoMessage: string): boolean => /must have a tty/.test(sudoMessage);

/** A terminal would mix stdout with stderr and echo secrets, so rabbitctl asks for none. */
export const ttyRequired = (host: string, sudoMessage: string): NotPermitted =>
  new NotPermitted(`sudo on ${host} runs programs only on a terminal (requiretty)`, {
    hint: `${sudoMessage}\nSwitch that off for the login user in /etc/sudoers.d on the host: Defaults:USER !requiretty\nOr log in as root (ssh.user).`,
  });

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
