import { basename, resolve } from 'node:path';
import type { Hook, RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export interface RestartFlags extends OperationFlags {
  readonly 'hook-stopped'?: readonly string[] | undefined;
  readonly reboot?: boolean;
  readonly 'if-needed'?: boolean;
  readonly put?: string | undefined;
}

export interface RestartOptions extends RunOptions {
  /** Runs as root on each node's machine while its broker is down. */
  readonly hookStopped?: Hook;
  /** Reboot each node's machine while its broker is down. */
  readonly reboot?: boolean;
  /** Skip the nodes on which nothing has changed since the broker started. */
  readonly ifNeeded?: boolean;
}

export interface RestartPlan extends Plan {
  readonly options: RestartOptions;
}

/** Builds the options of `rolling-restart`. Throws UsageError for invalid combinations. */
export function restartOptionsOf(flags: RestartFlags): RestartOptions {
  const { 'hook-stopped': argv, reboot, 'if-needed': ifNeeded, put } = flags;
  const options = runOptionsOf('restart', flags);
  const needsMachine = (['hook-stopped', 'reboot', 'if-needed', 'put'] as const).find((name) => flags[name]);
  if (options.commands !== undefined && needsMachine !== undefined) {
    throw new UsageError(`--${needsMachine} cannot be used with custom stop and start commands`, {
      hint: 'It needs a broker that rabbitctl can find and inspect on its machine.',
    });
  }
  if (put !== undefined) checkFileName(put);
  const trial = flags.trial === true || (put !== undefined && flags['skip-trial'] !== true);
  return {
    ...options,
    ...(argv !== undefined && { hookStopped: { argv, where: 'node' } }),
    ...(reboot && { reboot }),
    ...(ifNeeded && { ifNeeded }),
    ...(put !== undefined && { put: resolve(put) }),
    ...(trial && { trial }),
  };
}

/** Throws UsageError for a file that `--put` does not take. */
export function checkFileName(file: string): void {
  const name = basename(file);
  if (name === 'rabbitmq-env.conf') {
    throw new UsageError("--put does not take rabbitmq-env.conf, which can change a node's name and data directory");
  }
  if (name === 'advanced.config' || /^\w[\w.+-]*\.conf$/.test(name)) return;
  throw new UsageError(`--put takes rabbitmq.conf, advanced.config or NAME.conf, not "${name}"`, {
    hint: "The file's name decides its place on the nodes. NAME.conf goes to conf.d, and may have letters, digits and . _ + -",
  });
}

/** True if a restart changes each machine while its broker is down. */
export const changesMachines = ({ hookStopped, put, reboot }: RestartOptions): boolean =>
  hookStopped !== undefined || put !== undefined || reboot === true;
