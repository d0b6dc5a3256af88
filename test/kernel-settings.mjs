import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';

/** Since Linux 6.8. */
const setting = '/sys/kernel/mm/transparent_hugepage/hugepages-64kB/enabled';

/**
 * Enables 64 KiB transparent huge pages, and returns a function that disables them again. They save a twelfth of the
 * CPU time of the thousands of short programs that tests start, mostly Erlang VMs. Does nothing if the kernel lacks the
 * setting or it is not `never`.
 */
export function largerPages() {
  try {
    if (!readFileSync(setting, 'utf8').includes('[never]')) return () => {};
    writeFileSync(setting, 'always');
    return () => writeFileSync(setting, 'never');
  } catch {
    // The kernel is too old or we lack permission. The tests only run slower.
    return () => {};
  }
}

/**
 * Gives this process and all that it starts the policy SCHED_BATCH, in which a thread that wakes does not preempt another.
 * An Erlang VM wakes a thread for each file operation. Without `chrt`, the tests only run slower.
 */
export function batchScheduling() {
  spawnSync('chrt', ['--batch', '--pid', '0', String(process.pid)]);
}
