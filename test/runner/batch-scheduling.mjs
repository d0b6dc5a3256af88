import { spawnSync } from 'node:child_process';

/**
 * Gives this process and all that it starts the policy SCHED_BATCH, in which a thread that wakes does not preempt another.
 * An Erlang VM wakes a thread for each file operation. Without `chrt`, the tests only run slower.
 */
export function batchScheduling() {
  spawnSync('chrt', ['--batch', '--pid', '0', String(process.pid)]);
}
