import { expect, test } from 'vitest';
import { answerOf } from '../../src/output/catalogue.ts';
import { convert } from '../../src/output/shapes/shape.ts';
import { definitionOf } from '../surface/snapshot.ts';

test.each([
  ['\uB100[35mmarked for maintenance\uB100[0m', 'marked for maintenance'],
  ['\u001B[35mmarked for maintenance\u001B[0m', 'marked for maintenance'],
  ['not under maintenance', 'not under maintenance'],
])('cluster_status prints the maintenance status %j as %j', (fromTool, printed) => {
  const { shape } = answerOf(definitionOf('cluster_status'), { args: {}, flags: {} });
  const status = convert(shape, { maintenance_status: { 'rabbit@a': fromTool } }, { columns: [], omit: () => {} });
  expect(status).toMatchObject({ maintenance_status: { 'rabbit@a': printed } });
});
