import type { Cluster } from '../../cluster/cluster.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { Defect, UsageError } from '../../errors.ts';
import { definedFields, type OperationFlags, runOptionsOf, switchHookOf } from '../../runs/options/operation-flags.ts';
import type { Plan } from '../../runs/records/plan.ts';

export interface MoveOptions {
  readonly vhost: string;
  /** Names in the config file. A source without an entry is `SOURCE`. */
  readonly from: string;
  readonly to: string;
  readonly definitionsOnly?: true;
  /** Seconds. */
  readonly maxOutage?: number;
}

export interface VhostMovePlan extends Plan {
  readonly options: RunOptions & { readonly vhostMove?: MoveOptions };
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

export interface VhostMoveFlags extends OperationFlags {
  readonly vhost: string;
  readonly to: string | undefined;
  readonly 'definitions-only': boolean;
  readonly 'max-outage': number | undefined;
}

/** Opens a cluster of the config file. The command closes it. */
export type OpenCluster = (name: string) => Promise<Cluster>;

/** Throws UsageError. */
export function vhostMoveOptionsOf(
  flags: VhostMoveFlags,
  [from = 'SOURCE']: readonly string[],
): VhostMovePlan['options'] {
  const { vhost, to, 'max-outage': maxOutage, 'hook-switch': hook } = flags;
  const definitionsOnly = flags['definitions-only'] || undefined;
  if (!to)
    throw new UsageError('missing target cluster', {
      hint: 'Give --to with the name of a cluster in the config file.',
    });
  if (definitionsOnly && (hook ?? maxOutage) !== undefined)
    throw new UsageError('--definitions-only causes no downtime, so it takes neither --hook-switch nor --max-outage');
  return {
    ...runOptionsOf('move-vhost', flags),
    ...switchHookOf(flags),
    vhostMove: { vhost, from, to, ...definedFields({ definitionsOnly, maxOutage }) },
  };
}

export function moveOptionsOf({ vhostMove }: VhostMovePlan['options']): MoveOptions {
  if (vhostMove === undefined) throw new Defect('the plan names no virtual host');
  return vhostMove;
}
