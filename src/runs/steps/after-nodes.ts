import { path } from '../../api/management-api.ts';
import { listQueueRecords } from '../../api/queues.ts';
import { viewFrom } from '../../checks/facts/views.ts';
import { computeFaultTolerance, listAllCopies, replicasMissingOn } from '../../checks/survey/queue-copies.ts';
import { type Member, memberNamed, type QueryableMember } from '../../cluster/stored-runs/member.ts';
import { type CliError, TimedOut } from '../../errors.ts';
import { allowsUnreachedNode, type Engine, maySkipNode, runClusterState } from '../engine/engine.ts';
import { jobName } from '../engine/job.ts';
import { nodeContext } from '../engine/node-turn.ts';
import { waitUntil, withTimeLimit } from '../engine/wait-until.ts';
import { isUnreachable } from '../reach/unreachable.ts';
import type { NodePlan } from '../records/plan.ts';
import { dropDataCopy, findDataCopy, wantsDataCopy } from './data-copy.ts';
import { verify } from './verify.ts';
import { watchApplications } from './watch-applications.ts';

/** Runs the final steps after all nodes are done: rebalancing, comparison with the baseline, release. */
export async function runFinalSteps(engine: Engine): Promise<void> {
  await runClusterState(engine, 'rebalance', (timeout) => rebalance(engine, timeout));
  await runClusterState(engine, 'verify', (timeout) => verify(engine, timeout));
  await watchApplications(engine);
  await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
}

/** Rebalances the leaders, which moved off the stopped nodes. The server does it in the background and reports nothing. */
async function rebalance(engine: Engine, timeout: number): Promise<void> {
  const { clock, signal, cluster } = engine;
  const before = await leadersByNode(engine);
  if (before.size === 0) return;
  await cluster.api.request('POST', path`rebalance/queues`, { body: {} });
  let last = '';
  const settled = async () => {
    const leaders = await leadersByNode(engine);
    const now = JSON.stringify([...leaders].toSorted());
    const same = now === last;
    last = now;
    return same || { reason: 'leaders are moving', left: Math.max(...leaders.values()) };
  };
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'rebalance', reason });
  try {
    await engine.stopwatch.waiting(() => waitUntil(settled, { clock, signal, timeout, report, every: 1000, times: 2 }));
  } catch (error) {
    if (!(error instanceof TimedOut)) throw error;
    engine.emit({ event: 'warning', message: 'leaders are still moving' });
  }
}

async function leadersByNode({ cluster }: Engine): Promise<ReadonlyMap<string, number>> {
  const leaders = new Map<string, number>();
  for (const { type, leader, node = leader } of await listQueueRecords(cluster.api, undefined, [
    'type',
    'node',
    'leader',
  ])) {
    if (type === 'classic' || !node) continue;
    leaders.set(node, (leaders.get(node) ?? 0) + 1);
  }
  return leaders;
}

/** Returns the failure of a node's cleanup if the node may be skipped, and throws otherwise. */
type SkipOrThrow = (engine: Engine, node: NodePlan, error: unknown) => CliError;

const skipUnreachable: SkipOrThrow = (engine, _node, error) => {
  if (isUnreachable(error) && allowsUnreachedNode(engine)) return error;
  throw error;
};

/** Cleans up on each machine, and releases the lock. */
export async function release(engine: Engine, skipOrThrow = skipUnreachable): Promise<void> {
  const { plan, spec } = engine;
  const { releaseNode = clearJobs } = spec.procedure;
  // If another process has taken over this run, the packages must stay as they are.
  await engine.lock.check();
  await Promise.all(
    plan.nodes.map(async (node) => {
      const member = memberNamed(engine, node.name);
      if (member === undefined) return;
      await releaseNode(engine, member, node).catch((error: unknown) => {
        const { message } = skipOrThrow(engine, node, error);
        const text = [
          `left as it is: ${message}`,
          spec.texts.leftOnMachine?.(plan, engine.run, node.name) ?? [],
        ].flat();
        engine.emit({ event: 'warning', node: node.name, message: text.join('\n') });
      });
    }),
  );
  await engine.lock.release();
}

/** After an upgrade: restores the hold of the package, and removes the rollback copy and the job units. */
export async function releaseUpgradedNode(engine: Engine, member: Member, node: NodePlan): Promise<void> {
  // Renew existing holds too: dnf locks the exact installed version.
  if (node.machineOf === undefined) await member.packages.hold(node.held || engine.plan.options.hold);
  await dropUnusedCopy(engine, member, node);
  await clearJobs(engine, member, node);
}

export async function clearJobs(engine: Engine, member: Member, node: NodePlan): Promise<void> {
  await clearJobUnits(member, engine).catch((error: unknown) => {
    if (!engine.outsiders.includes(member)) throw error;
    // The machine of a former member may be permanently gone, or rebuilt.
    if (isUnreachable(error)) return;
    if (!maySkipNode(engine, error)) throw error;
    engine.emit({
      event: 'warning',
      node: node.name,
      message: `the temporary systemd units of this run could not be removed: ${error.message}`,
    });
  });
}

/** Removes the unused rollback copy of a running node. A node that is down keeps its copy, with a warning. */
async function dropUnusedCopy(engine: Engine, member: Member, node: NodePlan): Promise<void> {
  const context = nodeContext(engine, member, node, 'backup');
  if (!wantsDataCopy(context)) return;
  if ((await member.service.probe()).service === 'active') return dropDataCopy(context);
  const copyPath = await findDataCopy(context);
  if (copyPath !== undefined)
    context.warn(`the node is down; a copy of its data remains in ${copyPath}: remove it once the node is up`);
}

async function clearJobUnits({ launcher, name }: Member, engine: Engine): Promise<void> {
  for (const job of ['stop', 'install', 'start', 'way-back'] as const) await launcher.clear(jobName(engine, job, name));
}

/** Inspects the cluster again for the run's final summary. Throws API errors. */
export async function recordMembershipSummary(engine: Engine): Promise<void> {
  const { plan, outsiders } = engine;
  const [outsider] = outsiders;
  if (outsider === undefined || plan.afterwards === undefined) return;
  const { membersBefore: before, needsMajority } = plan.afterwards;
  const query = async (peer: QueryableMember) => Promise.all([viewFrom(peer), listAllCopies(peer)]);
  const [views, queues] = await engine.fromPeers(outsider, query);
  const after = views.map(({ name }) => name).toSorted();
  const joined = outsiders.map(({ name }) => name).filter((name) => after.includes(name));
  engine.closing = {
    afterwards: computeFaultTolerance(queues, { before, after, needsMajority }),
    missing: joined
      .map((node) => ({ node, queues: replicasMissingOn(node, queues) }))
      .filter((entry) => entry.queues.length > 0),
  };
}
