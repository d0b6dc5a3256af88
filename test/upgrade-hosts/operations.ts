import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { members, runningMembers, toolSays } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { printInLoginShells } from '../lab/printing-shell.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { declareAndPublish } from '../traffic/declare-again.ts';
import { countMessages, publishAll } from '../traffic/messages-kept.ts';
import { expectDone, runAndAct } from './run-with-fault.ts';
import { UpgradeOperator } from './upgrade-operator.ts';

/**
 * Tests one release on four hosts: creates a cluster, replaces a running and a dead node, removes a node, then stops
 * and starts the cluster.
 */
export function describeOperations(suite: string, release: string, prefix = `o${suite.slice(0, 2)}`): void {
  withOwnLab({ suite, hosts: 4, prefix }, `RabbitMQ ${release}`, (lab) => operations(lab, release));
}

function operations(lab: () => Lab, release: string): void {
  let hosts: readonly [LabHost, LabHost, LabHost, LabHost];
  let operator: UpgradeOperator;

  beforeAll(async () => {
    const [one, two, three, four] = lab().hosts;
    if (!one || !two || !three || !four) throw new Error('four hosts are needed');
    hosts = [one, two, three, four];
    await lab().reset();
    // Login shell output must not get into a cookie or an answer.
    await printInLoginShells(hosts);
    operator = new UpgradeOperator(lab());
  });
  afterAll(() => operator?.leave());

  const command = (...argv: readonly string[]) => operator.run('-n', hosts[0].node, ...argv);
  const killedIn = (state: string, ...argv: readonly string[]) =>
    runAndAct(operator, ['-n', hosts[0].node, ...argv, '--yes'], { event: 'state', state }, async (child) =>
      child.kill('SIGKILL'),
    );
  const expectMembers = async (...all: readonly LabHost[]) => {
    const names = all.map(({ node }) => node).toSorted();
    for (const host of all) expect([await members(host), await runningMembers(host)]).toEqual([names, names]);
    expect(await toolSays(hosts[0], 'list_global_parameters', '--quiet')).not.toContain('rabbitctl_');
  };
  const file = (name: string, text: string) => {
    const path = join(operator.home, name);
    writeFileSync(path, text, { mode: 0o600 });
    return path;
  };
  const queue = (host: LabHost, name: string, type: string, more = {}) =>
    asAdministrator(lab(), host)('PUT', `queues/%2F/${name}`, {
      durable: true,
      arguments: { 'x-queue-type': type, ...more },
    });
  /** Replicas by queue name. The node tool of 3.8.9 does not list them. */
  const replicas = async (host: LabHost): Promise<Readonly<Record<string, readonly string[]>>> => {
    // The statistics can be minutes old, but only they list the replicas of a stream in 3.10.8.
    const path = `queues?columns=name,members&disable_stats=${!['3.8.9', '3.10.8'].includes(release)}`;
    const rows = (await asAdministrator(lab(), host)('GET', path)) as {
      readonly name: string;
      readonly members?: readonly string[];
    }[];
    return Object.fromEntries(rows.map(({ name, members: places = [] }) => [name, places]));
  };
  const replicated = release === '3.8.9' ? ['quorum'] : ['quorum', 'stream'];

  test('create-cluster: refuses another cookie, syncs it on request, and resumes a killed import', async () => {
    const [one, two, three] = hosts;
    for (const host of [two, three]) await host.run(['sh', '-c', anotherCookie]);
    const refused = await command('create-cluster', one.node, two.node, three.node, '--yes');
    expect(refused.code).toBe(69);
    expect(refused.events).toContainEqual(expect.objectContaining({ check: 'cookie', level: 'blocker' }));
    const definitions = file('definitions.json', JSON.stringify({ vhosts: [{ name: 'shop' }] }));
    const password = file('password', 'a-secret-of-the-test');
    const setupOptions = [
      '--definitions',
      definitions,
      '--admin',
      'boss',
      '--admin-password-file',
      password,
      '--guest',
      'delete',
    ];
    const all = ['create-cluster', one.node, two.node, three.node, '--sync-cookie', '--name', 'made', ...setupOptions];
    await killedIn('import', ...all);
    expectDone(await command('create-cluster', 'resume'));
    await expectMembers(one, two, three);
    // A node that writes its metadata to deleted files loses it at the next restart.
    const deleted = 'ls -l /proc/$(pgrep -o beam.smp)/fd | grep "/coordination/.*(deleted)"';
    for (const host of [two, three]) expect((await host.run(['sh', '-c', deleted])).stdout).toBe('');
    const cookies = await Promise.all([one, two, three].map((host) => host.run(['sh', '-c', cookieFacts])));
    expect(new Set(cookies.map(({ stdout }) => stdout)).size).toBe(1);
    expect(cookies[0]?.stdout).toContain('rabbitmq 400');
    const users = await toolSays(one, 'list_users', '--quiet');
    expect(users).toMatch(/boss\s+\[administrator\]/);
    expect(users).not.toContain('guest');
    expect(await toolSays(one, 'list_vhosts', '--quiet')).toContain('shop');
    const again = await command(...all, '--yes');
    expect({ code: again.code, last: again.events.at(-1) }, again.stderr).toMatchObject({
      code: 0,
      last: { outcome: 'nothing-to-do' },
    });
  });

  test.runIf(release === '4.2.5')('remove-node: removes a reachable member that has lost its data', async () => {
    const [one, two, three, four] = hosts;
    await toolSays(four, 'join_cluster', one.node);
    await toolSays(four, 'stop_app');
    expect(await four.run(['sh', '-ec', 'rm -r /var/lib/rabbitmq/mnesia/*/coordination'])).toMatchObject({ code: 0 });
    expectDone(await command('remove-node', four.node, '--yes'));
    await expectMembers(one, two, three);
    await fresh(four);
  });

  test('replace-node: refuses to lose a classic queue, and names it', async () => {
    const [, , three, four] = hosts;
    await queue(three, 'lonely', 'classic');
    const { code, events } = await command('replace-node', three.node, four.node, '--yes');
    expect(code).toBe(69);
    const [blocker] = events.filter((event) => event.event === 'verdict' && event.level === 'blocker');
    expect(blocker).toMatchObject({ check: 'only-copy', message: expect.stringContaining('lonely') });
    expect(await members(four)).toEqual([four.node]);
    await asAdministrator(lab(), three)('DELETE', 'queues/%2F/lonely');
  });

  test('replace-node: resumes after a kill while replicas synchronise, and loses nothing', async () => {
    const [one, two, three, four] = hosts;
    const ask = asAdministrator(lab(), one);
    for (const type of replicated) await queue(three, `kept-${type}`, type);
    await queue(three, 'single', 'quorum', { 'x-quorum-initial-group-size': 1 });
    const broker = { address: one.address, username: lab().username, password: lab().password };
    for (const type of replicated) await publishAll(broker, `kept-${type}`, 100);
    const message = { payload: 'x', payload_encoding: 'string', properties: {} };
    expect(await ask('POST', 'exchanges/%2F/amq.default/publish', { ...message, routing_key: 'single' })).toEqual({
      routed: true,
    });
    await killedIn('await-sync', 'replace-node', three.node, four.node);
    expectDone(await command('replace-node', 'resume'));
    await expectMembers(one, two, four);
    const places = await replicas(one);
    expect(Object.values(places).flat()).not.toContain(three.node);
    for (const name of [...replicated.map((type) => `kept-${type}`), 'single'])
      expect(places[name]).toContain(four.node);
    const got = await ask('POST', 'queues/%2F/single/get', { count: 1, ackmode: 'ack_requeue_true', encoding: 'auto' });
    expect(got).toMatchObject([{ payload: 'x' }]);
    for (const type of replicated)
      expect(await countMessages(broker, `kept-${type}`, { expected: 100, isStream: type === 'stream' })).toBe(100);
  });

  test('replace-node: replaces a powered-off node', async () => {
    const [one, two, three, four] = hosts;
    await asAdministrator(lab(), one)('DELETE', 'queues/%2F/single');
    await fresh(three);
    await four.powerOff();
    await seenDown(one, four);
    // A stream refuses a new replica while the dead one lags.
    const broker = { address: one.address, username: lab().username, password: lab().password };
    for (const type of replicated) await publishAll(broker, `kept-${type}`, 10);
    const refused = await command('replace-node', four.node, three.node, '--yes');
    expect(refused.code).toBe(69);
    expect(refused.events).toContainEqual(expect.objectContaining({ check: 'leaver', override: 'unreached-node' }));
    const ended = await command(
      'replace-node',
      four.node,
      three.node,
      '--allow-unreached-node',
      '--sync-cookie',
      '--yes',
    );
    expectDone(ended);
    await expectMembers(one, two, three);
    const left = Object.entries(await replicas(one)).filter(([, nodes]) => nodes.includes(four.node));
    const warnings = ended.events.filter(({ event }) => event === 'warning').map((event) => JSON.stringify(event));
    // The stream coordinator of 3.10.8 asks the dead node to stop its replica every ten seconds, forever.
    const keepsDeadReplica = release === '3.10.8';
    expect(left.map(([name]) => name)).toEqual(keepsDeadReplica ? ['kept-stream'] : []);
    expect(warnings.some((text) => text.includes('as a replica of kept-stream'))).toBe(keepsDeadReplica);
    expect(warnings.some((text) => text.includes('get no replica on the node'))).toBe(keepsDeadReplica);
    const places = await replicas(one);
    for (const type of replicated)
      expect(places[`kept-${type}`]?.includes(three.node)).toBe(type !== 'stream' || !keepsDeadReplica);
    // One of the stream's replicas is dead, so it would lose its majority when the next test stops a node.
    if (keepsDeadReplica) await asAdministrator(lab(), one)('DELETE', 'queues/%2F/kept-stream');
  });

  test('remove-node: removes a dead node whose machine refuses the login, resuming after a kill', async () => {
    const [one, two, three] = hosts;
    const rebuild = 'systemctl stop rabbitmq-server; rm /home/ops/.ssh/authorized_keys';
    expect(await three.run(['sh', '-ec', rebuild])).toMatchObject({ code: 0 });
    await seenDown(one, three);
    const refused = await command('remove-node', three.node, '--yes');
    expect(refused.code).toBe(69);
    expect(await members(one)).toContain(three.node);
    await killedIn('forget', 'remove-node', three.node, '--allow-unreached-node');
    expectDone(await command('remove-node', 'resume'));
    await expectMembers(one, two);
    expect(Object.values(await replicas(one)).flat()).not.toContain(three.node);
  });

  test('stop-cluster and start-cluster resume after a kill', async () => {
    const [one, two] = hosts;
    await killedIn('prove-down', 'stop-cluster');
    expectDone(await command('stop-cluster', 'resume'));
    for (const host of [one, two]) {
      expect((await host.run(['systemctl', 'is-active', 'rabbitmq-server'])).stdout.trim()).toBe('inactive');
    }
    await killedIn('start', 'start-cluster');
    // A boot's first write outdates the stop's record, seconds before HTTP answers. Khepri has no other list of members.
    const touch = 'find "/var/lib/rabbitmq/mnesia/$1" -type f -exec touch -c {} +';
    for (const host of [one, two]) await host.run(['sh', '-c', touch, 'sh', host.node]);
    expectDone(await command('start-cluster', 'resume'));
    await expectMembers(one, two);
    const { username, password } = lab();
    for (const { address } of [one, two])
      await declareAndPublish({ address, username, password }, 'afterwards', 'quorum');
  });

  /** Waits until `by` sees `host` as down, which may take up to net_ticktime. */
  const seenDown = (by: LabHost, host: LabHost) =>
    until(`${by.name} sees ${host.name} down`, async () => !(await runningMembers(by)).includes(host.node));
}

/** Resets the host to a blank node that was never a member. */
async function fresh(host: LabHost): Promise<void> {
  await host.reset();
}

const anotherCookie = `
systemctl stop rabbitmq-server && hostname | sha256sum | cut -c1-20 > /var/lib/rabbitmq/.erlang.cookie && systemctl start rabbitmq-server
`;
const cookieFacts = 'cd /var/lib/rabbitmq && sha256sum .erlang.cookie && stat -c "%U %a" .erlang.cookie';
