import { expect, test } from 'vitest';
import { TimedOut } from '../../../src/errors.ts';
import { type Facts, healthOf, three } from '../clusters.ts';

const [, mq2] = three;
const connections = Array.from({ length: 300 }, (_, port) => ({
  name: `10.0.0.7:${port} -> 10.0.0.2:5672`,
  user: 'shop',
  node: mq2,
}));
const peer = { answers: { 'GET connections': connections } };
const counting = (stdout: string): Facts => ({
  silent: new TimedOut('no answer'),
  tools: { [mq2]: { code: 0, stdout } },
});

async function reach(nodes: readonly Facts[], apiOnly = false, diagnoses = true) {
  const { findings } = await healthOf(nodes, { skip: ['clock'], apiOnly, diagnoses });
  const found = findings.find(({ check, node }) => check === 'reach' && node === mq2);
  return `${found?.problem}\n${found?.advice}`;
}

test('a node without descriptors gets the client that has them, and no kill', async () => {
  const text = await reach([peer, counting('Descriptors=399 400\n'), peer]);
  expect(text).toMatch(/no file descriptors left \(399 of 400.*user shop from 10.0.0.7 \(300\)/s);
  expect(text).toContain('-n rabbit@mq1 close_all_user_connections shop');
  expect(text).toMatch(/about 30 s.*already dead.*heartbeats/s);
  expect(text).not.toContain('KILL');
});

test('without a peer, the machine names the address', async () => {
  const silent = { silent: new TimedOut('no answer') };
  const text = await reach([silent, counting('Descriptors=400 400\nBusiestPeer=350 [::ffff:10.0.0.7]\n'), silent]);
  expect(text).toContain('Most connections: 10.0.0.7 (350).');
});

test('a monitoring system does not wait for the machine', async () => {
  expect(await reach([peer, counting('Descriptors=400 400\n'), peer], false, false)).toContain('were not counted');
});

test('blames no client that has few of them', async () => {
  expect(await reach([peer, counting('Descriptors=4000 4000\n'), peer])).not.toMatch(/leaking|close_all/);
});

test('a node hangs only for certain if descriptors are left', async () => {
  const nodes = [peer, counting('Descriptors=50 400\n'), peer];
  expect(await reach(nodes)).toMatch(/^hangs.*\nCheck whether/);
  expect(await reach(nodes, true)).toMatch(/^hangs.*\nIts open files were not counted/);
});
