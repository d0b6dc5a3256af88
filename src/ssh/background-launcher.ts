import { CheckFailed } from '../errors.js';
import { runAsRoot } from './as-root.js';
import type { Host } from './host.js';
import type { JobState, Launcher } from './launcher.js';

/** Runs jobs as root on a machine without systemd. Each job has its own session and outlives the SSH connection. */
export function backgroundLauncher(host: Host): Launcher {
  const runJobScript = async (text: string, name: string, argv: readonly string[] = []): Promise<string> => {
    const words = ['sh', '-c', text, 'rabbitctl', `${jobsDirectory}/${name}`, ...argv];
    const { stdout, stderr, code } = await runAsRoot(host, words, { deadline: 60_000 });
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

/** Job directory. A reboot clears it, like systemd's transient units. */
const jobsDirectory = '/run/rabbitctl-jobs';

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
