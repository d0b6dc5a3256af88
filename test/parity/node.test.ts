import { describeRows } from './describe-rows.js';
import { awaitNodeStatistics } from './fixtures.js';
import { interceptorRows } from './rows/interceptors.js';
import { mirroringPolicyRows } from './rows/mirroring-policies.js';
import { nodeFactChangeRows, nodeFactRows } from './rows/node-facts.js';
import { nodeToolChangeRows, nodeToolRows } from './rows/node-tools.js';
import { soleConnectionRows } from './rows/sole-connections.js';
import { withoutNodeRows } from './rows/without-node.js';
import { wrongWordRows } from './rows/wrong-words.js';

// Node information, and commands that only the node tools can run.
describeRows(
  'node',
  {
    reads: [...nodeFactRows, ...nodeToolRows, ...withoutNodeRows, ...interceptorRows, ...wrongWordRows],
    writes: [...mirroringPolicyRows, ...nodeFactChangeRows, ...nodeToolChangeRows, ...soleConnectionRows],
  },
  {
    batched: true,
    prepare: async (lab, { isOwn }) => {
      await awaitNodeStatistics(lab);
      // After other files have used plugins, the broker's own revive can fail and leave the node in maintenance.
      return isOwn ? async () => {} : () => lab.reset();
    },
  },
);
