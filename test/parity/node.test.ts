import { describeRows } from './describe-rows.ts';
import { awaitNodeStatistics } from './fixtures.ts';
import { interceptorRows } from './rows/interceptors.ts';
import { mirroringPolicyRows } from './rows/mirroring-policies.ts';
import { nodeFactChangeRows, nodeFactRows } from './rows/node-facts.ts';
import { nodeToolChangeRows, nodeToolRows } from './rows/node-tools.ts';
import { soleConnectionRows } from './rows/sole-connections.ts';
import { withoutNodeRows } from './rows/without-node.ts';
import { wrongWordRows } from './rows/wrong-words.ts';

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
