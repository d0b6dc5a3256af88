import { test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { incidentScene } from './incident-scene.ts';
import * as incidents from './incidents.ts';

withLab('3.13', 'incidents with Mnesia', (lab) => {
  const scene = incidentScene(lab);

  test('a partition that lasts', () => incidents.lastingPartition(scene, true));
  test('forgotten while it was away', () => incidents.forgotten(scene));
  test('back without its data', () => incidents.rebuilt(scene));
  test('paused as the minority', () => incidents.pausedMinority(scene));
  test('waiting for tables', () => incidents.waiting(scene, 'Mnesia tables', 'start-cluster'));
  test('a changed host name', () => incidents.renamed(scene));
  test('a partition without a majority, and a plain stop', () => incidents.evenPartition(scene));
  test('paused because the others are stopped', () => incidents.pausedWithoutPeers(scene));
});
