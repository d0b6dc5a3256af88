import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { type Finished, tryRun } from '../lab/child-process.ts';
import type { LabHost } from '../lab/lab-host.ts';

/** Wall and CPU time in ms, and peak memory in MiB. */
export interface Measure {
  readonly wall: number;
  readonly processor: number;
  readonly peak: number;
  readonly code: number;
  readonly stderr: string;
}

/** Runs once and returns the measurement. */
export type Candidate = () => Promise<Measure>;

const script = fileURLToPath(new URL('measure.pl', import.meta.url));

type Env = Readonly<Record<string, string | undefined>>;

/** Measures a program on this machine. Its environment contains only PATH and `env`. `deadline` is in seconds. */
export async function attempt(argv: readonly string[], env: Env, deadline?: number): Promise<Measure> {
  return measureOf(await tryRun(['perl', script, ...argv], { env: { PATH: process.env.PATH, ...env }, deadline }));
}

/** Like `attempt`, but throws if the program fails. */
export function here(argv: readonly string[], env: Env, deadline?: number): Candidate {
  return async () => succeeded(argv, await attempt(argv, env, deadline));
}

/** Measures a node tool on its host as the user rabbitmq. The time excludes SSH and sudo. */
export function onHost(host: LabHost, tool: string, argv: readonly string[]): Candidate {
  const program = `/usr/lib/rabbitmq/bin/${tool}`;
  return async () =>
    succeeded([tool, ...argv], measureOf(await host.run(['sh', '-c', asRabbitmq, 'sh', program, ...argv])));
}

const asRabbitmq =
  'cd / && exec runuser -u rabbitmq -- env HOME=/var/lib/rabbitmq LANG=C.UTF-8 perl /usr/local/bin/measure.pl "$@"';

/** Installs the files that `onHost` needs. */
export async function prepareHost(host: LabHost): Promise<void> {
  await host.run(['sh', '-c', 'cat > /usr/local/bin/measure.pl'], { input: readFileSync(script, 'utf8') });
}

function measureOf({ stdout, stderr, code }: Finished): Measure {
  const [wall = 0, processor = 0, peak = 0, ended = 1] = stdout.trim().split(' ').map(Number);
  return { wall: wall / 1000, processor: processor / 1000, peak: peak / 1024, code: code || ended, stderr };
}

/** A failing program is fast and would win. */
export function succeeded(argv: readonly string[], measure: Measure): Measure {
  if (measure.code === 0) return measure;
  throw new Error(`${argv.join(' ')} ended with ${measure.code}: ${measure.stderr.slice(-2000)}`);
}
