import { test } from 'vitest';
import { withLab } from '../../lab/with-lab.ts';
import { incidentScene } from './incident-scene.ts';
import * as incidents from './incidents.ts';

withLab('4.2', 'incidents with Khepri', (lab) => {
  const scene = incidentScene(lab);

  test('forgotten while it was away', () => incidents.forgotten(scene));
  test('waiting for a majority', () => incidents.waiting(scene, 'a Khepri majority', 'repair-node'));
  test('cut off as the minority', () => incidents.khepriMinority(scene));
  test('back without its data', () => incidents.rebuilt(scene));
  test('a changed host name', () => incidents.renamed(scene));
  test('a plain stop', () => incidents.plainStop(scene));
});
