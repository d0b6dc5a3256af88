import { CliError } from '../../errors.ts';
import { counted } from '../../format/prose.ts';
import type { Host } from '../../ssh/host.ts';

/** A trial on an idle machine ends within this time. */
const usualMs = 60_000;

/** Awaits a trial. While it runs, reads the machine's load every minute, and calls `note` once if the machine is busy. */
export async function noteIfBusy<T>(host: Host, trial: Promise<T>, note: (line: string) => void): Promise<T> {
  const ended = new AbortController();
  let timer: NodeJS.Timeout | undefined;
  const watch = async (): Promise<T> => {
    while (!ended.signal.aborted) {
      await new Promise((resolve) => {
        timer = setTimeout(resolve, usualMs);
      });
      const line = await explainDelay(host, ended.signal);
      if (line === undefined || ended.signal.aborted) continue;
      note(line);
      break;
    }
    return trial;
  };
  try {
    return await Promise.race([trial, watch()]);
  } finally {
    ended.abort();
    clearTimeout(timer);
  }
}

/** Undefined if the machine has processor time to spare. */
async function explainDelay(host: Host, signal: AbortSignal): Promise<string | undefined> {
  const priority = 'It has a low priority to protect the running broker, and may take several minutes';
  const unknown = `the trial is slow, and the machine does not report its load. ${priority}`;
  try {
    const { stdout } = await host.run(['sh', '-c', 'nproc && cat /proc/loadavg'], { deadline: usualMs, signal });
    const [, processors, load] = /^(\d+)\s+([\d.]+) /.exec(stdout)?.map(Number) ?? [];
    if (processors === undefined || load === undefined) return unknown;
    if (load <= processors) return undefined;
    return `the trial is slow because the machine is busy (load ${load} on ${counted(processors, 'processor')}). ${priority}`;
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    return unknown;
  }
}
