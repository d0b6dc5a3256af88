import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isRunning, type ProcessIdentity, thisProcess } from './lab-record.ts';
import type { Report } from './report.ts';
import { until } from './until.ts';

const variable = 'RABBITCTL_LOCAL_BROKERS';

/** Readable by the user rabbitmq, unlike most files of the tests. */
export function brokersDirectory(id: string): string {
  return join(tmpdir(), `rabbitctl-brokers-${id}`);
}

/** An environment variable that identifies the brokers we start and the epmd that they start. */
export function marker(id: string): NodeJS.ProcessEnv {
  const { pid, started } = thisProcess();
  return { [variable]: `${id} ${pid} ${started}` };
}

/** Kills all processes with this marker and removes their data. */
export async function clearBrokers(id: string): Promise<void> {
  await until('the local brokers to end', () => {
    const pids = marked().filter((process) => process.id === id);
    for (const { pid } of pids) kill(pid);
    return pids.length === 0;
  });
  rmSync(brokersDirectory(id), { recursive: true, force: true });
}

/** Kills the brokers whose owner process has died. */
export async function clearBrokersLeftBehind(report: Report): Promise<void> {
  const left = new Set(marked().flatMap(({ id, owner }) => (isRunning(owner) ? [] : [id])));
  for (const id of left) {
    report('ending local brokers that an earlier run left behind');
    await clearBrokers(id);
  }
}

interface Marked {
  readonly pid: number;
  readonly id: string;
  readonly owner: ProcessIdentity;
}

function marked(): Marked[] {
  return readdirSync('/proc')
    .map(Number)
    .filter(Number.isInteger)
    .flatMap((pid) => {
      const [id, owner, started] = markerOf(pid)?.split(' ') ?? [];
      return id && owner && started ? [{ pid, id, owner: { pid: Number(owner), started } }] : [];
    });
}

function markerOf(pid: number): string | undefined {
  try {
    const environment = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0');
    return environment.find((entry) => entry.startsWith(`${variable}=`))?.slice(variable.length + 1);
  } catch {
    return undefined;
  }
}

function kill(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has already ended with its parent.
  }
}
