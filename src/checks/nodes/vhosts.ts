import { path } from '../../api/management-api.ts';
import { listVhosts, type Vhost } from '../../api/vhosts.ts';
import { isProbeVhost } from '../../cluster/probe-names.ts';
import { unlistedVhostsGap, wholeHealthCheck } from '../../cluster/visibility.ts';
import { CheckFailed } from '../../errors.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { eachNode, firstNode, type NamedNode } from '../facts/node-queries.ts';
import { askedDirectly, rowOf, type Snapshot } from '../facts/snapshot.ts';
import { type HealthFinding, joinNames, mergeOutcomes, type Outcome, subjectsNamed } from '../finding.ts';

/** Asks each node. For nodes that cannot be asked directly, uses the states that any node reports for all. */
export async function checkVhostsOfCluster(snapshot: Snapshot): Promise<Outcome> {
  const { nodes } = snapshot;
  const others = nodes.filter(({ name, indirect }) => indirect !== undefined && rowOf(name, nodes) !== undefined);
  const direct = eachNode(askedDirectly(snapshot), 'vhosts', checkVhosts);
  if (others.length === 0) return direct;
  const reported = firstNode(snapshot, 'vhosts', async (via) => {
    const states = await vhostStates(via);
    return others.flatMap(({ name }) => findingsOf(name, downOn(name, states)));
  });
  return mergeOutcomes(await Promise.all([direct, reported]));
}

/** Finds virtual hosts that are down on this node. */
export async function checkVhosts({ node, name }: NamedNode): Promise<readonly HealthFinding[]> {
  return findingsOf(name, await vhostsDown({ node, name }));
}

/** Like `checkVhosts`, if any node may answer at the member's API. */
export async function checkReportedVhosts(member: NamedNode): Promise<readonly HealthFinding[]> {
  return findingsOf(member.name, downOn(member.name, await vhostStates(member)));
}

/** Queues are down with their virtual host. If all nodes run, the usual advice to start nodes does not apply. */
export function withVhostsFirst(found: readonly HealthFinding[]): readonly HealthFinding[] {
  const hasVhostDown = found.some(({ check, objects }) => check === 'vhosts' && objects !== undefined);
  if (!hasVhostDown || found.some(({ check }) => check === 'running' || check === 'partitions')) return found;
  const advice = 'First start the virtual hosts that are down, as the finding "vhosts" says, and then check again.';
  return found.map((finding) => (finding.check === 'leaders' && finding.objects ? { ...finding, advice } : finding));
}

function findingsOf(name: string, all: readonly string[]): readonly HealthFinding[] {
  // A probe's virtual host is down for a moment while it is created or deleted.
  const down = all.filter((vhost) => !isProbeVhost(vhost));
  if (down.length === 0) return [];
  return [
    {
      check: 'vhosts',
      level: 'critical',
      node: name,
      objects: subjectsNamed('vhost', down),
      problem: `virtual hosts are down: ${joinNames(down)}`,
      advice: lines(
        `To find the cause: ${commandToType('log_tail', [], { node: name })}`,
        ...down
          .slice(0, 5)
          .map((vhost) => `Start it again: ${commandToType('restart_vhost', [], { node: name, vhost })}`),
      ),
    },
  ];
}

/** Virtual hosts that are not up on this member. Throws API errors. */
async function vhostsDown(member: NamedNode): Promise<readonly string[]> {
  const verdict = await wholeHealthCheck(member.node.api, path`health/checks/virtual-hosts`);
  if (verdict === undefined) return downOn(member.name, await vhostStates(member));
  if (verdict.ok) return [];
  const names = verdict.answer['virtual-hosts'];
  return Array.isArray(names) ? names.map(String) : [String(verdict.answer.reason ?? 'unknown')];
}

/** Throws NotPermitted if the user cannot list all virtual hosts. */
async function vhostStates({ node: { api } }: NamedNode): Promise<readonly Vhost[]> {
  const [vhosts, gap] = await Promise.all([listVhosts(api, ['name', 'cluster_state']), unlistedVhostsGap(api)]);
  if (gap !== undefined) throw gap;
  return vhosts;
}

/** Throws CheckFailed if the node's state is missing and no virtual host is known to be down. */
function downOn(node: string, vhosts: readonly Vhost[]): readonly string[] {
  const namesWith = (matches: (state: string | undefined) => boolean) =>
    vhosts.filter((vhost) => matches(vhost.cluster_state?.[node])).map(({ name }) => String(name));
  const down = namesWith((state) => state !== undefined && state !== 'running');
  const unknown = namesWith((state) => state === undefined);
  if (down.length > 0 || unknown.length === 0) return down;
  throw new CheckFailed(`the server reports no state on ${node} for the virtual hosts ${joinNames(unknown)}`);
}
