import { afterAll, test } from 'vitest';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { withLab } from '../lab/with-lab.ts';
import { incidentScene } from './advice/incident-scene.ts';
import { lastingPartition } from './advice/incidents.ts';

// The other incidents are sweeps: test/hosts/advice/incidents-*.test.ts.
withLab('trixie', 'repair-node', (lab) => {
  afterAll(() => lab().reset());
  const scene = incidentScene(lab);

  test('ends a partition that lasts, and keeps a copy of what the node loses', ({ skip }) => {
    skip(hasFeature(lab().version, 'khepri_only'), 'only Mnesia stays partitioned');
    return lastingPartition(scene, false);
  });
});
