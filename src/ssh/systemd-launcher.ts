import { CheckFailed, Unavailable } from '../errors.js';
import { runAsRoot } from './as-root.js';
import type { Host, Output } from './host.js';
import type { JobState, Launcher } from './launcher.js';

/** Runs jobs as transient systemd units, which outlive the SSH connection. */
export function systemdLauncher(host: Host): Launcher {
  const queryState = async (name: string): Promise<JobState> => parseUnitState(host, await showUnit(host, name));
  return {
    state: queryState,
    begin: async (name, argv) => {
      // The script frees the name of a finished unit and leaves a running one alone.
      const { code, stderr } = await runAsRoot(
        host,
        ['sh', '-c', startUnitScript, 'rabbitctl', unitName(name), ...argv.map(escapeDollars)],
        systemdDeadline,
      );
      if (code !== 0) throw new CheckFailed(`${host.name} cannot start ${unitName(name)}`, { hint: stderr.trim() });
    },
    output: async (name) => {
      const { stdout } = await runAsRoot(
        host,
        ['journalctl', `_SYSTEMD_UNIT=${unitName(name)}`, '-o', 'cat', '-n', '40', '--no-pager'],
        systemdDeadline,
      );
      return stdout.trim();
    },
    clear: async (name) => {
      await runAsRoot(
        host,
        ['sh', '-c', 'systemctl stop "$1"; systemctl reset-failed "$1"; true', 'rabbitctl', unitName(name)],
        systemdDeadline,
      );
    },
  };
}

const systemdDeadline = { deadline: 60_000 };
const unitName = (name: string): string => `${name}.service`;

// systemd expands variables in a command line; `$$` is a literal dollar sign.
const escapeDollars = (word: string): string => word.replaceAll('$', '$$$$');

// RemainAfterExit keeps the unit, and with it the exit code, until it is cleared away.
const startUnitScript = `
unit=$1; shift
case $(systemctl show -p ActiveState -p SubState --value "$unit" | tr '\\n' ' ') in
*exited*) systemctl stop "$unit" ;;
active* | activating*) exit 0 ;;
failed*) systemctl reset-failed "$unit" ;;
esac
exec systemd-run --quiet --unit="$unit" --description="$unit" --property=RemainAfterExit=yes --setenv=LANG=C.UTF-8 -- "$@"
`;

function showUnit(host: Host, name: string) {
  const properties = 'LoadState,ActiveState,SubState,ExecMainStatus,Result';
  return host.run(['systemctl', 'show', '-p', properties, unitName(name)], systemdDeadline);
}

/** Throws Unavailable if systemd does not answer: an unknown state must not count as running. */
function parseUnitState({ name }: Host, { stdout, stderr, code }: Output): JobState {
  const facts = Object.fromEntries(stdout.split('\n').map((line) => line.split(/=(.*)/s).slice(0, 2)));
  if (facts.LoadState === undefined || facts.ActiveState === undefined) {
    // Without systemd there are no jobs.
    if (code === 127 || /not been booted with systemd/.test(stderr)) return { state: 'absent' };
    const reason = stderr.trim().split('\n').at(-1) || `exit code ${code}, no error message`;
    throw new Unavailable(`systemctl does not answer on ${name}: ${reason}`);
  }
  const exitCode = Number(facts.ExecMainStatus ?? 0);
  if (facts.LoadState === 'not-found') return { state: 'absent' };
  if (facts.ActiveState === 'failed') return { state: 'failed', code: exitCode || 1 };
  if (facts.SubState === 'exited') return { state: exitCode === 0 ? 'succeeded' : 'failed', code: exitCode };
  return facts.ActiveState === 'inactive' ? { state: 'absent' } : { state: 'running' };
}
