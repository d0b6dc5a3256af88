import { getOverview, identityColumns } from '../../api/overview.js';
import { isReplaced, type NodeProgress } from '../../checks/survey/survey.js';
import { viewFrom } from '../../checks/views.js';
import type { Member } from '../../cluster/runs/member.js';
import { isUpgrade } from '../../cluster/runs/run-kind.js';
import { CliError } from '../../errors.js';
import type { Engine } from '../engine/engine.js';
import { inspectNode } from '../engine/node-facts.js';
import { nodeContext } from '../engine/node-turn.js';
import type { NodeStatusInput } from '../engine/procedure.js';
import type { NodeStatus } from '../progress/status-text.js';
import type { NodePlan } from '../records/plan.js';
import { rollbackCommands } from './rollback.js';

/** Returns a node's progress in an upgrade or restart, from its machine and its HTTP API. */
export async function rollingStatus(input: NodeStatusInput): Promise<NodeStatus> {
  const { plan, node, member, done, current, drained } = input;
  const { options } = plan;
  const asksVersion = isUpgrade(options.kind) && (input.trusted || options.commands === undefined);
  const [overview, probe, installed] = await Promise.allSettled([
    getOverview(member.node.api, identityColumns),
    member.service.probe(),
    asksVersion ? member.packages.installed() : undefined,
  ]);
  const problem = [probe, installed].find((outcome) => outcome.status === 'rejected')?.reason;
  if (problem !== undefined && !(problem instanceof CliError)) throw problem;
  const facts = {
    name: node.name,
    ...(overview.status === 'fulfilled' && { running: overview.value.rabbitmq_version ?? '' }),
    ...(drained !== undefined && { drained: drained.has(node.name) }),
    ...(problem !== undefined && { problem: problem.message }),
  };
  if (probe.status === 'rejected' || installed.status === 'rejected') {
    return { ...facts, standing: done ? 'done' : 'half-way' };
  }
  const replaced = isReplaced(probe.value, node.instance, installed.value, node.candidate);
  const down = probe.value.instance === undefined;
  const untouched = !down && !replaced && !facts.drained;
  const standing: NodeProgress =
    done || (replaced && !current && facts.running !== undefined) ? 'done' : untouched ? 'to-do' : 'half-way';
  // After a full stop, a single node must not go back.
  const wayBack =
    down && asksVersion && options.kind === 'upgrade' ? await rollbackCommands(member, node, input) : undefined;
  return {
    ...{ ...facts, standing, service: probe.value.service },
    ...(installed.value !== undefined && { installed: installed.value.version }),
    ...(wayBack !== undefined && { wayBack }),
  };
}

/**
 * Orders the nodes of a resumed run with out-of-service nodes first, because no other turn can finish while they are
 * out. Inspects the nodes, since a run that was taken over has no local journal. Updates `progress`; a node in an
 * unknown state counts as half-way.
 */
export async function halfWayFirst(engine: Engine, progress: Map<string, NodeProgress>): Promise<readonly NodePlan[]> {
  const { plan, members } = engine;
  const outOfService = new Set<string>();
  const look = async (node: NodePlan): Promise<void> => {
    const member = members.find(({ name }) => name === node.name);
    if (member === undefined || progress.get(node.name) === 'done') return;
    const seen = await observeNode(engine, member, node);
    progress.set(node.name, seen === 'in service' ? 'to-do' : 'half-way');
    if (seen === 'out') outOfService.add(node.name);
  };
  await Promise.all(plan.nodes.map(look));
  return plan.nodes.toSorted((one, other) => Number(outOfService.has(other.name)) - Number(outOfService.has(one.name)));
}

/** Gets a node's state from its machine or, if that is unreachable, from its peers. Returns undefined if unknown. */
async function observeNode(
  engine: Engine,
  member: Member,
  node: NodePlan,
): Promise<'in service' | 'replaced' | 'out' | undefined> {
  const probes = [
    async () => {
      const { phase, drained } = await inspectNode(nodeContext(engine, member, node, 'gate'));
      if (phase === 'untouched') return 'in service';
      return phase === 'replaced' && !drained ? 'replaced' : 'out';
    },
    async () => {
      const views = await engine.fromPeers(member, viewFrom);
      const view = views.find(({ name }) => name === member.name);
      return view?.running === false || view?.drained ? 'out' : undefined;
    },
  ] as const;
  for (const probe of probes) {
    try {
      return await probe();
    } catch (error) {
      if (!(error instanceof CliError)) throw error;
    }
  }
  return undefined;
}
