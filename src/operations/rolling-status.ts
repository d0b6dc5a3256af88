import { getOverview, identityColumns } from '../api/overview.js';
import { CliError } from '../errors.js';
import type { NodeProgress } from './event.js';
import { isReplaced } from './node-facts.js';
import type { NodeStatusInput } from './procedure.js';
import type { NodeStatus } from './progress/status-text.js';
import { rollbackCommands } from './way-back.js';

/** Returns a node's progress in an upgrade or restart, from its machine and its HTTP API. */
export async function rollingStatus(input: NodeStatusInput): Promise<NodeStatus> {
  const { plan, node, member, done, current, drained } = input;
  const { options } = plan;
  const upgrade = options.kind === 'upgrade';
  const [overview, probe, installed] = await Promise.allSettled([
    getOverview(member.node.api, identityColumns),
    member.service.probe(),
    upgrade ? member.packages.installed() : undefined,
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
  const wayBack = down && upgrade ? await rollbackCommands(member, node, input) : undefined;
  return {
    ...{ ...facts, standing, service: probe.value.service },
    ...(installed.value !== undefined && { installed: installed.value.version }),
    ...(wayBack !== undefined && { wayBack }),
  };
}
