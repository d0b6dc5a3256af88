import { listFeatureFlags } from '../../api/feature-flags.ts';
import { listNodes } from '../../api/nodes.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import {
  listOldQueues,
  mayHaveOldQueues,
  mendExpression,
  type OldQueue,
  obstacleText,
  riskyFlag,
  uncheckedText,
} from '../../checks/features/old-queues.ts';
import { joinNames, queueNames } from '../../checks/finding.ts';
import { CliError, Interrupted } from '../../errors.ts';
import type { ToolNode } from '../../queues/ask-queues.ts';
import type { Engine } from '../engine/engine.ts';

/**
 * Updates the quorum queues that rabbitmq_4.0.0 would ruin. Returns why that flag must stay disabled, or undefined if it
 * is safe or already on. Throws API errors.
 */
export async function mendOldQueues(engine: Engine): Promise<string | undefined> {
  const { api } = engine.cluster;
  const flags = await listFeatureFlags(api);
  if (!mayHaveOldQueues(flags, undefined)) return undefined;
  if (!mayHaveOldQueues(flags, (await getOverview(api, identityColumns)).rabbitmq_version)) return undefined;
  let reason: string | undefined;
  // A node that has left the cluster may run alone, and would find no queue.
  const members = (await listNodes(api, ['name', 'running'])).flatMap(({ name, running }) => (running ? [name] : []));
  for (const { node } of [...engine.members, ...engine.outsiders].filter(({ name }) => members.includes(name))) {
    try {
      const left = await engine.stopwatch.waiting(() => mendThrough(node, engine));
      return left.length === 0 ? undefined : obstacleText(left, node.name);
    } catch (error) {
      if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
      reason ??= error.message;
    }
  }
  return uncheckedText(reason);
}

/** The removal of the last node of 3.13 leaves its queues old. Throws API errors. */
export async function mendAfterRemoval(engine: Engine): Promise<void> {
  const message = await mendOldQueues(engine);
  if (message !== undefined) engine.emit({ event: 'warning', message });
}

/** A leader asks a replica that has just started again within 5 s. */
const maxIdleRounds = 5;

/** Returns the queues that stay old. */
async function mendThrough(node: ToolNode, { clock, signal, emit }: Engine): Promise<readonly OldQueue[]> {
  const found = await listOldQueues(node);
  let left = found;
  for (let idle = 0; left.length > 0 && idle < maxIdleRounds;) {
    // The next look shows whether this has worked.
    await node.tool('rabbitmqctl', ['eval', mendExpression], { quiet: true, deadline: 120_000 });
    await clock.sleep(2000, signal);
    const before = left.length;
    left = await listOldQueues(node);
    if (left.length >= before) idle++;
  }
  const staying = new Set(queueNames(left));
  const mended = queueNames(found).filter((name) => !staying.has(name));
  if (mended.length > 0) {
    emit({ event: 'note', message: `these quorum queues are now ready for ${riskyFlag}: ${joinNames(mended)}` });
  }
  return left;
}
