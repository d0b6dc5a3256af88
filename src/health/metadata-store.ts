import { commandToType } from '../advice.js';
import { metadataStoreProblem } from '../operations/health/standing.js';
import type { Asked } from './ask-nodes.js';
import { eachNode } from './each-node.js';
import type { Outcome } from './finding.js';

/** Finds nodes whose metadata store is missing or empty (reported since 4.0.6). */
export const metadataStore = (asked: Asked): Promise<Outcome> =>
  eachNode(asked, 'metadata-store', async ({ node, name }) => {
    const problem = await metadataStoreProblem({ node, name });
    if (problem === undefined) return [];
    return [
      {
        ...{ check: 'metadata-store', level: 'critical', node: name },
        message: `its metadata store is not well: ${problem}`,
        advice: `A majority of its members must run. Which nodes these are: ${commandToType('metadata_store_status', [], { node: name })}`,
      },
    ];
  });
