import type { Cluster } from '../../cluster/cluster.ts';
import { isFullName } from '../../config/addresses.ts';
import type { Result } from '../../format/result.ts';
import type { Action } from '../../run-options/actions.ts';
import { readClusterLock } from '../../runs/lock/read-lock.ts';
import { checkOptions } from '../../runs/options/operation-flags.ts';
import { reachThroughAnyMember } from '../../runs/reach/reach-cluster.ts';
import { type OperationInput, operation, reachForAction } from '../../runs/runner/dispatch.ts';
import { isTargetError } from './both-sides.ts';
import { type VhostMoveFlags, vhostMoveOptionsOf } from './options.ts';
import { readRecords } from './record.ts';
import { moveVhostSpec, vhostMoveStates } from './spec.ts';

type Input = OperationInput & {
  readonly flags: VhostMoveFlags;
  readonly settings: { readonly entry?: string | undefined };
  otherCluster(selection: { readonly cluster: string; readonly node: undefined }): Promise<Cluster>;
};

/** Throws UsageError. */
export const checkVhostMoveOptions = (action: Action | undefined, flags: VhostMoveFlags): void =>
  checkOptions({ states: vhostMoveStates }, action, flags, () => vhostMoveOptionsOf(flags, []));

/** Passes a subcommand to the engine, which opens the other cluster when it has read the plan. */
export async function vhostMoveCommand(input: Input): Promise<Result> {
  const { cluster, flags, args, settings } = input;
  const opened = new Map<string, Promise<Cluster>>();
  const open = async (name: string) => {
    const other = await input.otherCluster({ cluster: name, node: undefined });
    other.amqpUrl = flags['to-amqp-url'];
    // A bare URL may be a load balancer's, whose members have no address of their own.
    if (other.nodes.length === 1 && other.nodes.every((node) => isFullName(node.name)))
      await reachThroughAnyMember(other);
    return other;
  };
  const spec = moveVhostSpec((name) => opened.getOrInsertComputed(name, () => open(name)));
  cluster.amqpUrl = flags['amqp-url'];
  if (args.action === 'resume' || args.action === 'abort') {
    await reachForAction(spec, args.action, input);
    const { names, held } = await readClusterLock(cluster);
    const record = (await readRecords(cluster.api, names)).find(({ run }) => run === held?.run);
    if (record?.role === 'target') throw isTargetError(record, args.action);
  }
  const result = operation(spec, input, () => vhostMoveOptionsOf(flags, settings.entry ? [settings.entry] : []));
  if (result.kind !== 'passed') return result;
  const closeAll = () => Promise.allSettled([...opened.values()].map(async (other) => (await other).close()));
  return { ...result, start: (...given) => result.start(...given).finally(closeAll) };
}
