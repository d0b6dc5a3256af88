import { basename } from 'node:path';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { UsageError } from '../../errors.ts';
import type { rollingRestartOptions } from '../../run-options/nodes.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';

export type RestartFlags = FlagsFor<typeof rollingRestartOptions>;

/** Builds the options of `rolling-restart`. Throws UsageError for invalid combinations. */
export function restartOptionsOf(flags: RestartFlags): RunOptions {
  const options = runOptionsOf('restart', flags);
  const needsMachine = (['hook-stopped', 'reboot', 'if-needed', 'put'] as const).find((name) => flags[name]);
  if (options.commands !== undefined && needsMachine !== undefined) {
    throw new UsageError(`--${needsMachine} cannot be used with custom stop and start commands`, {
      hint: 'It needs a broker that rabbitctl can find and inspect on its machine.',
    });
  }
  if (flags.put !== undefined) checkFileName(flags.put);
  return options;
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
export const changesMachines = ({ hookStopped, put, reboot }: RunOptions): boolean =>
  hookStopped !== undefined || put !== undefined || reboot === true;
