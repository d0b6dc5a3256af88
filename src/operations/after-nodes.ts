import { path } from '../api/management-api.js';
import { listQueues } from '../api/queues.js';
import { TimedOut, Unavailable } from '../errors.js';
import { runClusterState } from './cluster-state.js';
import { dropDataCopy, findDataCopy, wantsDataCopy } from './data-copy.js';
import type { Engine } from './engine.js';
import { enableFlags } from './feature-flags.js';
import { withTimeLimit } from './in-time.js';
import { jobName } from './job.js';
import { type Member, memberNamed } from './member.js';
import { nodeContext } from './node-context.js';
import type { NodePlan } from './plan.js';
import { verify } from './verify.js';
import { waitUntil } from './wait-until.js';

/** Runs the final steps after all nodes are done: feature flags, rebalancing, comparison with the baseline, release. */
export async function runFinalSteps(engine: Engine): Promise<void> {
  if (engine.plan.options.kind === 'upgrade')
    await runClusterState(engine, 'flags', (timeout) => enableFlags(engine, timeout));
  await runClusterState(engine, 'rebalance', (timeout) => rebalance(engine, timeout));
  await runClusterState(engine, 'verify', (timeout) => verify(engine, timeout));
  await runClusterState(engine, 'release', (timeout) => withTimeLimit(engine.clock, timeout, release(engine)));
}

/**
 * Rebalances the leaders, which moved off the stopped nodes. The server does it in the background and reports nothing
 * (facts: hard fact 14).
 */
async function rebalance(engine: Engine, timeout: number): Promise<void> {
  const { clock, signal, cluster } = engine;
  const before = await leadersByNode(engine);
  if (before.size === 0) return;
  await cluster.api.request('POST', path`rebalance/queues`, { body: {} });
  let last = '';
  const settled = async () => {
    const now = JSON.stringify([...(await leadersByNode(engine))].toSorted());
    const same = now === last;
    last = now;
    return same || 'leaders are moving';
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
  for (const { type, node } of await listQueues(cluster.api, undefined, ['type', 'node'])) {
    if (type === 'classic' || node === undefined) continue;
    leaders.set(node, (leaders.get(node) ?? 0) + 1);
  }
  return leaders;
}

/** Restores the package holds, clears the job units and releases the lock. */
export async function release(engine: Engine): Promise<void> {
  const { plan } = engine;
  // If another process has taken over this run, the packages must stay as they are.
  await engine.lock.check();
  await Promise.all(
    plan.nodes.map(async (node) => {
      const member = memberNamed(engine, node.name);
      if (member === undefined) return;
      await cleanUpNode(engine, member, node).catch((error: unknown) => {
        if (!maySkipNode(engine, error)) throw error;
        engine.emit({ event: 'warning', node: node.name, message: `left as it is: ${error.message}` });
      });
    }),
  );
  await engine.lock.release();
}

async function cleanUpNode(engine: Engine, member: Member, node: NodePlan): Promise<void> {
  const { kind, hold } = engine.plan.options;
  // Renew existing holds too: dnf locks the exact installed version.
  if (kind === 'upgrade') await member.packages.hold(node.held || hold);
  await dropUnusedCopy(engine, member, node);
  await clearJobUnits(member, engine).catch((error: unknown) => {
    // The machine of a former member may be permanently gone.
    if (!isUnreachable(error) || !engine.outsiders.includes(member)) throw error;
  });
}

const isUnreachable = (error: unknown): error is Unavailable | TimedOut =>
  error instanceof Unavailable || error instanceof TimedOut;

/** True if the node's machine is unreachable and the operator allows skipping it. */
export const maySkipNode = ({ plan }: Engine, error: unknown): error is Unavailable | TimedOut =>
  isUnreachable(error) && plan.options.overrides.includes('unreached-node');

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
