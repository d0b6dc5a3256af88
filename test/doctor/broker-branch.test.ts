import { expect, test } from 'vitest';
import { checkBroker, type HttpRoute } from '../../src/doctor/broker-branch.ts';
import { treeText } from '../../src/doctor/run-doctor.ts';
import { TimedOut } from '../../src/errors.ts';
import { type Facts, failed, nodeOf, three } from '../checks/clusters.ts';

const [node, peer] = three;
const report = async (facts: Facts, route: HttpRoute = 'own') =>
  treeText([{ node, branches: [await checkBroker(nodeOf(node, three, facts), route)] }], false).replace(/\s+/g, ' ');
const alarmOn = (node: string) => ({ 'GET health/checks/alarms': failed({ alarms: [{ node, resource: 'disk' }] }) });

test('fails for an alarm on any member', async () => {
  expect(await report({})).toContain('No check failed');
  expect(await report({ answers: alarmOn(peer) })).toContain(`Fix first: alarms: ${peer} has a disk alarm`);
});

test('behind one URL, fails only for the virtual hosts that are down on this node', async () => {
  const vhosts = [
    { name: 'other', cluster_state: { [node]: 'running', [peer]: 'stopped' } },
    { name: 'shop', cluster_state: { [node]: 'stopped', [peer]: 'running' } },
  ];
  expect(await report({ answers: { 'GET vhosts': vhosts } }, 'shared')).toMatch(/Fix first: vhosts: .* down: shop$/);
});

test('passes nothing without an answer', async () => {
  expect(await report({ silent: new TimedOut('no answer') })).toMatch(
    /! alarms: did not answer.*! vhosts: did not answer.*Not checked: alarms, vhosts/,
  );
});

test('says what fills the disk, and what is unknown', async () => {
  const stdout = `queue quorum Lw== ${btoa('orders')} 192000000 1 1 600 ${btoa('app')} ${btoa('a:1 -> b:2 (3)')}
queue quorum Lw== ${btoa('dead')} 2000000 unknown unknown\ntotal 200000000 0 2\nok\n`;
  const text = await report({ answers: alarmOn(node), tools: { eval: { code: 0, stdout } } });
  expect(text).toMatch(
    /2 queues could not be measured.*orders takes 192 MB.*consumer app.*close_connection 'a:1 -> b:2'/,
  );
  expect(text).toMatch(/dead takes 2 MB.*an unknown number of messages.*Do not delete files/);
  expect(await report({ answers: alarmOn(node), tools: { eval: { code: 70 } } })).toMatch(/not measured.*Fix first/);
});
