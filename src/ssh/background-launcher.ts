import { CheckFailed } from '../errors.js';
import { runAsRoot } from './as-root.js';
import type { Host } from './host.js';
import type { JobState, Launcher } from './launcher.js';

/** Runs jobs as root on a machine without systemd. Each job has its own session and outlives the SSH connection. */
export function backgroundLauncher(host: Host): Launcher {
  const script = async (text: string, name: string, argv: readonly string[] = []): Promise<string> => {
    const words = ['sh', '-c', text, 'rabbitctl', `${jobs}/${name}`, ...argv];
    const { stdout, stderr, code } = await runAsRoot(host, words, { deadline: 60_000 });
    if (code === 0) return stdout.trim();
    throw new CheckFailed(`${host.name} cannot run ${name}`, { hint: stderr.trim() });
  };
  return {
    begin: async (name, argv) => void (await script(beginScript, name, argv)),
    state: async (name) => stateOf(await script(stateScript, name)),
    output: (name) => script('tail -n 40 "$1/output" 2>/dev/null; true', name),
    clear: async (name) => void (await script('rm -rf -- "$1"', name)),
  };
}

/** Job directory. A reboot clears it, like systemd's transient units. */
const jobs = '/run/rabbitctl-jobs';

const runs = `
runs() { [ -s "$1/pid" ] && [ ! -e "$1/code" ] && kill -0 "$(cat "$1/pid")" 2>/dev/null; }
`;

const beginScript = `${runs}
job=$1; shift
runs "$job" && exit
rm -rf -- "$job" && mkdir -p -m 700 -- "$job" || exit
setsid sh -c 'job=$1; shift; "$@"; code=$?; echo "$code" >"$job/code.new" && mv "$job/code.new" "$job/code"' rabbitctl "$job" "$@" </dev/null >"$job/output" 2>&1 &
echo $! >"$job/pid"
`;

const stateScript = `${runs}
if [ ! -d "$1" ]; then echo absent; elif runs "$1"; then echo running; else cat "$1/code" 2>/dev/null || echo 1; fi
`;

/** A killed job leaves no exit code. */
function stateOf(said: string): JobState {
  if (said === 'absent' || said === 'running') return { state: said };
  const code = Number(said);
  return { state: code === 0 ? 'succeeded' : 'failed', code };
}
