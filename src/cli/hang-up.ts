import { readFileSync } from 'node:fs';
import { type Outside, outsideWith } from './outside.js';

/**
 * Returns an Outside whose signal also aborts on SIGHUP, so that the collected data is still written. `leave` removes
 * the handler and re-raises a received SIGHUP. Does nothing under `nohup`, which is detected from the kernel's `status`
 * file.
 */
export function untilHungUp(
  outside: Outside,
  status = '/proc/self/status',
): { readonly outside: Outside; leave(): void } {
  if (isIgnored(status)) return { outside, leave: () => {} };
  const hungUp = new AbortController();
  // A second SIGHUP (the shell sends one besides the kernel's) must not kill the process during writing.
  const end = () => hungUp.abort();
  process.on('SIGHUP', end);
  return {
    outside: outsideWith(outside, { signal: AbortSignal.any([outside.signal, hungUp.signal]) }),
    leave: () => {
      process.off('SIGHUP', end);
      // On a normal exit Node resets the terminal, and dumps core if it is gone.
      if (hungUp.signal.aborted) process.kill(process.pid, 'SIGHUP');
    },
  };
}

/** True if the process was started with SIGHUP ignored. Node resets this at startup; the standalone executable does not. */
function isIgnored(status: string): boolean {
  try {
    const [, last = '0'] = /^SigIgn:.*(\w)$/m.exec(readFileSync(status, 'utf8')) ?? [];
    return Number.parseInt(last, 16) % 2 === 1;
  } catch {
    return false;
  }
}
