import { basename, resolve } from 'node:path';
import type { RunOptions } from '../../cluster/runs/run-options.js';
import { UsageError } from '../../errors.js';
import { type OperationFlags, runOptionsOf } from '../../runs/options/operation-flags.js';

/** Builds the options of `rolling-restart`. Throws UsageError for invalid combinations. */
export function restartOptionsOf(flags: OperationFlags): RunOptions {
  const { 'hook-stopped': argv, reboot, 'if-needed': ifNeeded, put } = flags;
  const { trial: _, ...options } = runOptionsOf('restart', flags);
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

function checkFileName(file: string): void {
  const name = basename(file);
  if (name === 'rabbitmq-env.conf') {
    throw new UsageError("--put does not take rabbitmq-env.conf, which can change a node's name and data directory");
  }
  if (name === 'advanced.config' || /^\w[\w.+-]*\.conf$/.test(name)) return;
  throw new UsageError(`--put takes rabbitmq.conf, advanced.config or NAME.conf, not "${name}"`, {
    hint: "The file's name decides its place on the nodes. NAME.conf goes to conf.d, and may have letters, digits and . _ + -",
  });
}
