import { type NodePlugins, readNodePlugins } from '../../checks/survey/node-plugins.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { comparisonIn, replicaQuestion } from './replica-lag.ts';

/** When each node last showed that all its replicas had caught up. */
const caughtUpAt = new WeakMap<Member, number>();

/** In ms. A run that has waited for longer has met a problem since, so it measures again. */
const maxAge = 10_000;

/** After a full stop no further node stops, so no step depends on the replicas or mirrors. */
export const isFullStop = ({ plan }: NodeContext['engine']): boolean => plan.options.kind === 'upgrade-all-at-once';

export const needsReplicas = ({ engine, peers }: NodeContext): boolean => peers.length > 0 && !isFullStop(engine);

/** Reads the plugins of a node that has booted, and compares its replicas in the same call. Throws like `readNodePlugins`. */
export async function askAfterBoot(context: NodeContext): Promise<NodePlugins> {
  const { member, engine } = context;
  caughtUpAt.delete(member);
  const found = await readNodePlugins(member, needsReplicas(context) ? replicaQuestion() : undefined);
  const { lagging, isSynchronised } = comparisonIn(found.stdout);
  if (lagging.length === 0 && isSynchronised) caughtUpAt.set(member, engine.clock.now());
  return found;
}

/** True if `askAfterBoot` has just found no replica behind its leader or in its initial sync. */
export const hasJustCaughtUp = ({ member, engine }: NodeContext): boolean =>
  engine.clock.now() - (caughtUpAt.get(member) ?? Number.NEGATIVE_INFINITY) < maxAge;
