import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { Defect, UsageError } from '../../errors.ts';
import type { moveVhostOptions } from '../../run-options/queues.ts';
import { type FlagsFor, runOptionsOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export type MoveOptions = NonNullable<RunOptions['vhostMove']>;

export interface VhostMovePlan extends Plan {
  readonly vhostMove?: {
    readonly targetMembers: readonly string[];
    readonly queues: number;
    /** The first few streams, and other queues with messages, that the move leaves alone. */
    readonly staying?: string;
    /** The first few shovels and upstreams, which the operator must declare on the target. */
    readonly links?: string;
    /** Absent if unknown. */
    readonly messages?: number;
    readonly bytes?: number;
    readonly outageSeconds?: number;
    /** An earlier run has made the move. This one only fetches what has reached the source since. */
    readonly isRest: boolean;
  };
}

export type VhostMoveFlags = FlagsFor<typeof moveVhostOptions> & { readonly vhost: string };

/** Opens a cluster of the config file. The command closes it. */
export type OpenCluster = (name: string) => Promise<Cluster>;

/** Throws UsageError. */
export function vhostMoveOptionsOf(flags: VhostMoveFlags, names: readonly string[]): RunOptions {
  const { to, 'max-outage': maxOutage, 'hook-switch': hook, 'definitions-only': definitionsOnly } = flags;
  if (!to)
    throw new UsageError('missing target cluster', {
      hint: 'Give --to with the name of a cluster in the config file.',
    });
  if (definitionsOnly && (hook ?? maxOutage) !== undefined)
    throw new UsageError('--definitions-only causes no downtime, so it takes neither --hook-switch nor --max-outage');
  return runOptionsOf('move-vhost', flags, names);
}

export function moveOptionsOf({ vhostMove }: RunOptions): MoveOptions {
  if (vhostMove === undefined) throw new Defect('the plan names no virtual host');
  return vhostMove;
}
