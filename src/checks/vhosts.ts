import { commandToType } from '../advice.js';
import { path } from '../api/management-api.js';
import { asRecord } from '../api/shapes.js';
import type { HealthFinding } from './finding.js';
import { joinNames } from './message-parts.js';
import { failedServerCheck, type NamedNode } from './node-queries.js';

/** Finds virtual hosts that are down on this node. */
export async function checkVhosts({ node, name }: NamedNode): Promise<readonly HealthFinding[]> {
  const down = await vhostsDown({ node, name });
  if (down.length === 0) return [];
  return [
    {
      ...{ check: 'vhosts', level: 'critical', node: name, names: down },
      message: `virtual hosts are down: ${joinNames(down)}`,
      advice: [
        `To find the cause: ${commandToType('log_tail', [], { node: name })}`,
        ...down
          .slice(0, 5)
          .map((vhost) => `Start it again: ${commandToType('restart_vhost', [], { node: name, vhost })}`),
      ].join('\n'),
    },
  ];
}

/** Virtual hosts that are not up on this member. Throws API errors. */
async function vhostsDown(member: NamedNode): Promise<readonly string[]> {
  const answer = await failedServerCheck(member, path`health/checks/virtual-hosts`);
  if (answer !== 'unknown') {
    const names = answer?.['virtual-hosts'];
    if (answer === undefined) return [];
    return Array.isArray(names) ? names.map(String) : [String(answer.reason ?? 'unknown')];
  }
  const vhosts = await member.node.api.request('GET', path`vhosts`, { query: { columns: 'name,cluster_state' } });
  return (Array.isArray(vhosts) ? vhosts : [])
    .map(asRecord)
    .filter((vhost) => (asRecord(vhost.cluster_state)[member.name] ?? 'running') !== 'running')
    .map((vhost) => String(vhost.name));
}
