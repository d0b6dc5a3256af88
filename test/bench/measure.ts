import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Finished, tryRun } from '../lab/child-process.ts';
import type { LabHost } from '../lab/lab-host.ts';

/** Wall and CPU time in ms, and peak memory in MiB. The last two are NaN if the candidate is not a separate process. */
export interface Measure {
  readonly wall: number;
  readonly processor: number;
  readonly peak: number;
}

/** Runs once and returns the measurement. */
export type Candidate = () => Promise<Measure>;

const script = fileURLToPath(new URL('measure.pl', import.meta.url));

/** Measures a program on this machine. Its environment contains only PATH and `env`. `deadline` is in seconds. */
export function here(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  deadline?: number,
): Candidate {
  return async () =>
    measureOf(argv, await tryRun(['perl', script, ...argv], { env: { PATH: process.env.PATH, ...env }, deadline }));
}

/** Measures a node tool on its host as the user rabbitmq. The time excludes SSH and sudo. */
export function onHost(host: LabHost, tool: string, argv: readonly string[]): Candidate {
  const program = `/usr/lib/rabbitmq/bin/${tool}`;
  return async () => measureOf([tool, ...argv], await host.run(['sh', '-c', asRabbitmq, 'sh', program, ...argv]));
}

const asRabbitmq =
  'cd / && exec runuser -u rabbitmq -- env HOME=/var/lib/rabbitmq LANG=C.UTF-8 perl /usr/local/bin/measure.pl "$@"';

/** Installs the files that `onHost` needs. */
export async function prepareHost(host: LabHost): Promise<void> {
  await host.run(['sh', '-c', 'cat > /usr/local/bin/measure.pl'], { input: readFileSync(script, 'utf8') });
}

function measureOf(argv: readonly string[], { stdout, stderr, code }: Finished): Measure {
  const [wall = 0, processor = 0, peak = 0, ended = 1] = stdout.trim().split(' ').map(Number);
  // A failing program is fast and would win.
  if (code !== 0 || ended !== 0)
    throw new Error(`${argv.join(' ')} ended with ${code || ended}: ${stderr.slice(-2000)}`);
  return { wall: wall / 1000, processor: processor / 1000, peak: peak / 1024 };
}
