import { describeRows } from './describe-rows.ts';
import { fixtures } from './fixtures.ts';
import { connectionRows } from './rows/connections.ts';
import { consumerRows } from './rows/consumers.ts';
import { listRows } from './rows/lists.ts';
import { queueRows } from './rows/queues.ts';
import { replicaStatusRows } from './rows/replicas.ts';
import { shapeRows } from './rows/shapes.ts';
import { topologyRows } from './rows/topology.ts';

describeRows(
  'lists',
  {
    reads: [
      ...[...listRows, ...queueRows, ...consumerRows, ...replicaStatusRows, ...topologyRows, ...connectionRows],
      ...shapeRows,
    ],
  },
  { prepare: fixtures, batched: true },
);
