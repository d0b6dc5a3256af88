import { rm } from 'node:fs/promises';
import { describeRows } from './describe-rows.ts';
import { blankFirstHost } from './fixtures.ts';
import { closingRows } from './rows/closing.ts';
import { conventionRows } from './rows/conventions.ts';
import { featureFlagRows } from './rows/feature-flags.ts';
import { healthCheckChangeRows, healthCheckRows } from './rows/health-checks.ts';
import { limitRows } from './rows/limits.ts';
import { authAttemptRows, nodeListRows } from './rows/node-lists.ts';
import { nodeChangeRows, nodeRows } from './rows/nodes.ts';
import { operatorPolicyRows } from './rows/operator-policies.ts';
import { parameterRows } from './rows/parameters.ts';
import { passwordRows } from './rows/passwords.ts';
import { permissionRows } from './rows/permissions.ts';
import { pluginOffRows } from './rows/plugins.ts';
import { policyRows } from './rows/policies.ts';
import { queueChangeRows } from './rows/queue-changes.ts';
import { replicaInputRows, replicaRows } from './rows/replicas.ts';
import { userRows } from './rows/users.ts';
import { vhostMetadataRows } from './rows/vhost-metadata.ts';
import { vhostRows } from './rows/vhosts.ts';

describeRows(
  'commands',
  {
    reads: [
      ...[...conventionRows, ...nodeRows, ...healthCheckRows, ...nodeListRows, ...pluginOffRows],
      ...replicaInputRows,
    ],
    writes: [
      ...[...userRows, ...vhostRows, ...policyRows, ...nodeChangeRows],
      ...[...passwordRows, ...permissionRows, ...limitRows, ...vhostMetadataRows],
      ...[...operatorPolicyRows, ...parameterRows, ...featureFlagRows, ...healthCheckChangeRows, ...authAttemptRows],
      ...[...queueChangeRows, ...closingRows, ...replicaRows],
    ],
  },
  {
    batched: true,
    prepare: async (lab) => {
      await blankFirstHost(lab);
      return async () => {
        // The tier may have left out the rows that undo a change, such as that of the cluster name.
        await lab.hosts[0]?.reset();
        await rm('/tmp/rabbitctl-parity.json', { force: true });
      };
    },
  },
);
