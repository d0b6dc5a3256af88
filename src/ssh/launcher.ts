import { CheckFailed, CliError, Unavailable } from '../errors.ts';
import type { Host, Output } from './host.ts';
import { runAsOwner, runAsRoot } from './sudo.ts';

/** The state of a job. `absent`: never started, or cleared. */
export interface JobState {
  readonly state: 'absent' | 'running' | 'succeeded' | 'failed';
  /** Its exit code, once it has ended. */
  readonly code?: number;
}

/**
 * Runs jobs as root, or as the broker's owner. They survive a lost connection, and any later process can query them. Names are
 * `rabbitctl-RUN-STATE`. Methods throw the errors of Host.run.
 */
export interface Launcher {
  /** Starts a job without waiting for it. Does nothing if a job of that name is running. */
  begin(name: string, argv: readonly string[]): Promise<void>;
  /** With `mayWait`, a launcher that can will answer when the job ends, or after two seconds. */
  state(name: string, mayWait?: boolean): Promise<JobState>;
  /** Returns the job's last output lines. */
  output(name: string): Promise<string>;
  /** Removes a finished job. */
  clear(name: string): Promise<void>;
}

/**
 * Runs jobs through systemd if the machine has it and the login has root, otherwise in separate sessions. Detects this
 * on first use.
 */
export function machineLauncher(host: Host, lacksRoot: () => Promise<boolean>): Launcher {
  let detected: Promise<Launcher> | undefined;
  const detect = async (): Promise<Launcher> => {
    if (await lacksRoot()) return backgroundLauncher(host, runAsOwner);
    const { code } = await host.run(['test', '-d', '/run/systemd/system'], { deadline: 60_000 });
    return code === 0 ? systemdLauncher(host) : backgroundLauncher(host, runAsRoot);
  };
  const launcher = (): Promise<Launcher> => {
    detected ??= detect().catch((error: unknown) => {
      detected = undefined;
      throw error;
    });
    return detected;
  };
  return {
    begin: async (name, argv) => (await launcher()).begin(name, argv),
    state: async (name, mayWait) => (await launcher()).state(name, mayWait),
    output: async (name) => (await launcher()).output(name),
    clear: async (name) => (await launcher()).clear(name),
  };
}

/** Runs jobs as transient systemd units, which outlive the SSH connection. */
export function systemdLauncher(host: Host): Launcher {
  return {
    state: async (name, mayWait) => parseUnitState(host, await showUnit(host, name, mayWait)),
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
      await runAsRoot(host, ['sh', '-c', clearUnitScript, 'rabbitctl', unitName(name)], systemdDeadline);
    },
  };
}

const systemdDeadline = { deadline: 60_000 };
const unitName = (name: string): string => `${name}.service`;

// systemd expands variables in a command line; `$$` is a literal dollar sign.
const escapeDollars = (word: string): string => word.replaceAll('$', '$$$$');

/**
 * A job may start epmd, as the RPM's scripts do, and brokers then register there. Stopping the unit would end it, so
 * `spare_epmd UNIT` moves it to a scope of its own, and fails if it is still in the unit. KillMode=process would keep the
 * unit's name in use.
 */
const spareEpmd = `
epmd_in() {
  for pid in $(pgrep -x epmd); do
    ! grep -qsE "^(0:|[0-9]+:name=systemd):.*/$1\\$" "/proc/$pid/cgroup" || echo "$pid"
  done
}
spare_epmd() {
  for pid in $(epmd_in "$1"); do
    echo 'grep "[.]scope$" /proc/self/cgroup | while IFS=: read -r _ tree group; do
      [ -n "$tree" ] || [ ! -d /sys/fs/cgroup/unified ] || tree=unified
      echo "$1" >"/sys/fs/cgroup/\${tree#name=}$group/cgroup.procs"
    done' | systemd-run --quiet --collect --scope --description=epmd sh -s "$pid"
  done
  [ -z "$(epmd_in "$1")" ]
}
`;

const clearUnitScript = `${spareEpmd}spare_epmd "$1" && systemctl stop "$1"; systemctl reset-failed "$1"; true`;

// RemainAfterExit keeps the unit, and with it the exit code, until it is cleared away.
const startUnitScript = `${spareEpmd}
unit=$1; shift
case $(systemctl show -p ActiveState -p SubState --value "$unit" | tr '\\n' ' ') in
*exited*) spare_epmd "$unit"; systemctl stop "$unit" ;;
active* | activating*) exit 0 ;;
failed*) systemctl reset-failed "$unit" ;;
esac
exec systemd-run --quiet --unit="$unit" --description="$unit" --property=RemainAfterExit=yes --setenv=LANG=C.UTF-8 -- "$@"
`;

// $1 is the unit, and the rest is the command to run afterwards. A tail without --pid fails, so nothing waits.
export const awaitUnitScript = `
pid=$(systemctl show -p MainPID --value "$1" 2>/dev/null); shift
[ "\${pid:-0}" = 0 ] || timeout 2 tail -s 0.02 --pid="$pid" -f /dev/null 2>/dev/null
exec "$@"
`;

function showUnit(host: Host, name: string, mayWait = false) {
  const show = ['systemctl', 'show', '-p', 'LoadState,ActiveState,SubState,ExecMainStatus,Result', unitName(name)];
  const wait = mayWait ? ['sh', '-c', awaitUnitScript, 'rabbitctl', unitName(name)] : [];
  return host.run([...wait, ...show], systemdDeadline);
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

/** Runs jobs without systemd. Each job has its own session and outlives the SSH connection. */
function backgroundLauncher(host: Host, run: typeof runAsRoot): Launcher {
  const runJobScript = async (text: string, name: string, argv: readonly string[] = []): Promise<string> => {
    const words = ['sh', '-c', `${toJobDirectory}${text}`, 'rabbitctl', name, ...argv];
    const { stdout, stderr, code } = await run(host, words, { deadline: 60_000 });
    if (code === 0) return stdout.trim();
    throw new CheckFailed(`${host.name} cannot run ${name}`, { hint: stderr.trim() });
  };
  return {
    begin: async (name, argv) => void (await runJobScript(startBackgroundScript, name, argv)),
    state: async (name) => parseBackgroundState(await runJobScript(backgroundStateScript, name)),
    output: (name) => runJobScript('tail -n 40 "$1/output" 2>/dev/null; true', name),
    clear: async (name) => void (await runJobScript('rm -rf -- "$1"', name)),
  };
}

/** Replaces the job's name in $1 with its directory. A reboot ends its use, as with systemd's transient units. */
const toJobDirectory = `
jobs=/run/rabbitctl-jobs
[ -z "$RABBITCTL_NO_ROOT" ] || jobs=$HOME/.local/state/rabbitctl/jobs/$(cat /proc/sys/kernel/random/boot_id)
job=$jobs/$1; shift; set -- "$job" "$@"
`;

const isRunningFunction = `
runs() { [ -s "$1/pid" ] && [ ! -e "$1/code" ] && kill -0 "$(cat "$1/pid")" 2>/dev/null; }
`;

const startBackgroundScript = `${isRunningFunction}
job=$1; shift
runs "$job" && exit
rm -rf -- "$job" && mkdir -p -m 700 -- "$job" || exit
setsid sh -c 'job=$1; shift; "$@"; code=$?; echo "$code" >"$job/code.new" && mv "$job/code.new" "$job/code"' rabbitctl "$job" "$@" </dev/null >"$job/output" 2>&1 &
echo $! >"$job/pid"
`;

const backgroundStateScript = `${isRunningFunction}
if [ ! -d "$1" ]; then echo absent; elif runs "$1"; then echo running; else cat "$1/code" 2>/dev/null || echo 1; fi
`;

/** A killed job leaves no exit code. */
function parseBackgroundState(output: string): JobState {
  if (output === 'absent' || output === 'running') return { state: output };
  const code = Number(output);
  return { state: code === 0 ? 'succeeded' : 'failed', code };
}

/**
 * Runs jobs directly over the connection, for the operator's own commands; needs no systemd. They do not outlive this
 * process, and a lost connection may end them. A resumed run finds them absent and restarts them, so they must be safe
 * to repeat.
 */
export function directLauncher(host: Host): Launcher {
  const jobs = new Map<string, { state: JobState; output: string }>();
  const begin = (name: string, argv: readonly string[]) => {
    const job: { state: JobState; output: string } = { state: { state: 'running' }, output: '' };
    jobs.set(name, job);
    host.run(argv).then(
      ({ code, stdout, stderr }) => {
        job.output = `${stdout}${stderr}`;
        job.state = { state: code === 0 ? 'succeeded' : 'failed', code };
      },
      (error: unknown) => {
        job.output = error instanceof Error ? error.message : String(error);
        job.state = { state: 'failed', code: error instanceof CliError ? error.exitCode : internalErrorCode };
      },
    );
  };
  return {
    begin: async (name, argv) => {
      if (jobs.get(name)?.state.state !== 'running') begin(name, argv);
    },
    state: async (name) => jobs.get(name)?.state ?? { state: 'absent' },
    output: async (name) => (jobs.get(name)?.output ?? '').trim().split('\n').slice(-40).join('\n'),
    clear: async (name) => {
      jobs.delete(name);
    },
  };
}

/** Exit code for an internal error (sysexits: EX_SOFTWARE). */
const internalErrorCode = 70;
