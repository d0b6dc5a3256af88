import { CliError } from '../errors.js';
import type { Host } from './host.js';
import type { JobState, Launcher } from './launcher.js';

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
