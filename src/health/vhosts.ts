import { commandToType } from '../advice.js';
import { listed } from '../operations/checks/check.js';
import { vhostsDown } from '../operations/health/standing.js';
import type { Asked } from './ask-nodes.js';
import { eachNode } from './each-node.js';
import type { Outcome } from './finding.js';

/** Virtual hosts that are not up on some node. */
export const vhosts = (asked: Asked): Promise<Outcome> =>
  eachNode(asked, 'vhosts', async ({ node, name }) => {
    const down = await vhostsDown({ node, name });
    if (down.length === 0) return [];
    return [
      {
        ...{ check: 'vhosts', level: 'critical', node: name, names: down },
        message: `virtual hosts are down: ${listed(down)}`,
        advice: [
          `Why: ${commandToType('log_tail', [], { node: name })}`,
          ...down
            .slice(0, 5)
            .map((vhost) => `Start it again: ${commandToType('restart_vhost', [], { node: name, vhost })}`),
        ].join('\n'),
      },
    ];
  });
