import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.js';
import type { LabHost } from '../../lab/lab-host.js';
import { until } from '../../lab/until.js';
import { countMessages } from '../../traffic/messages-kept.js';
import { lineWithWords } from './advised-line.js';
import { type IncidentScene, incidentScene, offeredOptions } from './incident-scene.js';

/** Adds the tests. Each repair is typed as `health` prints it, killed, and resumed. */
export function disasters(lab: () => Lab): void {
  afterAll(() => lab().reset());
  const scene = incidentScene(lab);
  // The last node is damaged, and later it is the survivor: its rebuilt replicas must have every message.
  beforeAll(async () => {
    const [first, , last] = scene.hosts();
    await fill(scene, first, { orders: 'quorum', events: 'stream' });
    await fill(scene, last, { invoices: 'quorum', audit: 'stream', local: 'classic' });
  });

  async function restartAndCount(): Promise<void> {
    const [, , last] = scene.hosts();
    await last.stopBroker();
    await last.startBroker();
    for (const queue of ['orders', 'invoices', 'local', 'events', 'audit']) {
      const broker = { address: last.address, username: lab().username, password: lab().password };
      const isStream = ['events', 'audit'].includes(queue);
      expect.soft(await countMessages(broker, queue, { expected: 50, isStream }), queue).toBe(50);
    }
  }

  test('a damaged write-ahead log', () => damagedLog(scene));
  test('a dead replica', async () => {
    await deadReplica(scene);
    await restartAndCount();
  });
  test('a lost majority', async () => {
    const closing = await lostMajority(scene);
    await restartAndCount();
    const [, blank, survivor] = scene.hosts();
    await scene.publish(survivor, 'orders');
    await scene.publish(survivor, 'events');
    await fill(scene, survivor, { 'far-classic': 'classic', 'far-quorum': 'quorum', 'far-stream': 'stream' });
    await blank.startBroker();
    await scene.follow(`add-node --with-replicas ${blank.node}`, closing, 0, '--yes', ...limits);
  });
}

const limits = ['--state-timeout', 'shrink=90,start=180,grow=120,await-sync=120'];
const data = '/var/lib/rabbitmq/mnesia';

async function damagedLog(scene: IncidentScene): Promise<void> {
  const [first, , last] = scene.hosts();
  await publishMark(scene, 'orders');
  await fill(scene, last, { single: 'quorum' }, 1);
  await damage(scene, '*.wal');
  expect((await last.run(['systemctl', 'start', 'rabbitmq-server'])).code).not.toBe(0);
  const report = await scene.healthSays('quorum queues is damaged: wal_checksum_validation_failure');
  const blocked = await scene.follow(`repair-node ${last.node}`, report, 69, '--yes');
  expect.soft(blocked).toContain('have no other replica: single');
  await killIn(scene, 'set-aside', [...typed(report, 'repair-node'), ...offeredOptions(blocked)]);
  await scene.run(0, 'repair-node', 'resume');
  await scene.sh(last, `grep -q broken-mark ${data}/rabbitctl-repair-*/quorum/*/*.wal`);
  await scene.publish(first, 'single');
  await scene.api(first, 'DELETE', 'queues/%2F/single');
}

async function deadReplica(scene: IncidentScene): Promise<void> {
  const [first, , last] = scene.hosts();
  await publishMark(scene, 'invoices');
  await last.ctl('eval', 'ra_log_wal:force_roll_over(ra_log_wal).');
  const isInSegment = `cd ${data}/${last.node}/quorum/*/; grep -q intact-mark 2F_INV*/*.segment && ! grep -q intact-mark *.wal`;
  await until('a segment', async () => (await last.run(['sh', '-c', isInSegment])).code === 0);
  await damage(scene, '2F_INV*/*.segment');
  await last.startBroker();
  const report = await scene.healthSays('its replicas of these quorum queues do not: invoices');
  const plan = await scene.run(69, 'restart-node', 'plan', first.node);
  expect.soft(plan).not.toContain('still synchronising');
  for (const text of [plan, await scene.run(69, 'doctor', last.node)])
    expect(typed(text, 'repair-node')).toEqual(typed(report, 'repair-node'));
  await killIn(scene, 'grow', typed(report, `repair-node ${last.node}`));
  await scene.run(0, 'repair-node', 'resume');
  await scene.sh(last, `grep -q broken-mark ${data}/rabbitctl-repair-*/replicas/*/*.segment`);
}

/** One machine loses its power for good, and the other its data. Returns the last words of the repair. */
async function lostMajority(scene: IncidentScene): Promise<string> {
  const [first, second, survivor] = scene.hosts();
  await fill(scene, first, { 'far-classic': 'classic', 'far-quorum': 'quorum', 'far-stream': 'stream' }, 1);
  for (const queue of ['far-classic', 'far-quorum', 'far-stream', 'orders', 'events'])
    await scene.api(first, 'POST', `bindings/%2F/e/amq.fanout/q/${queue}`, {});
  await until('the bindings', async () => (await boundQueues(scene)).length === 5);
  await Promise.all([first.killBroker(), second.killBroker()]);
  await first.powerOff();
  const report = await scene.healthSays('the cluster has lost its majority: 1 of 3 members runs');
  const repair = typed(report, 'repair-node --gone');
  const [blocked, ...others] = await Promise.all([
    scene.run(69, ...repair, '--yes'),
    scene.run(69, 'remove-node', 'plan', second.node),
    scene.run(69, 'restart-node', 'plan', survivor.node),
    scene.run(69, 'doctor', survivor.node),
  ]);
  for (const text of [report, ...others]) {
    expect.soft(lineWithWords(text, 'repair-node --gone'), text).toContain(repair.join(' '));
    expect.soft(lineWithWords(text, 'remove-node'), text).toBeUndefined();
  }
  expect.soft(blocked).toMatch(/far-quorum.*must\s+never\s+return/s);
  await scene.sh(second, /mv -T\s+\S+\s+\S+/.exec(blocked)?.[0] ?? 'false');
  await killIn(scene, 'start', [...repair, ...offeredOptions(blocked)]);
  await killIn(scene, 'stand-alone', ['repair-node', 'resume']);
  const closing = await scene.run(0, 'repair-node', 'resume');
  await scene.sh(
    survivor,
    `ls -d ${data}/rabbitctl-repair-*/${survivor.node}/quorum; test ! -e ${data}/${survivor.node}/force_load`,
  );
  expect.soft(await boundQueues(scene)).toEqual(['events', 'orders']);
  return closing;
}

async function boundQueues({ api, hosts }: IncidentScene): Promise<readonly string[]> {
  const bindings = await api(hosts()[2], 'GET', 'exchanges/%2F/amq.fanout/bindings/source');
  return (bindings as { destination: string }[]).map(({ destination }) => destination).toSorted();
}

async function fill(scene: IncidentScene, host: LabHost, types: Record<string, string>, replicas = 3): Promise<void> {
  for (const [name, type] of Object.entries(types)) {
    const size = {
      quorum: { 'x-quorum-initial-group-size': replicas },
      stream: { 'x-initial-cluster-size': replicas },
    }[type];
    await scene.api(host, 'PUT', `queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': type, ...size } });
    await scene.publish(host, name);
  }
}

/** Puts a text into the middle of a queue's log. It is in a header of one more copy of message 1, so no count changes. */
async function publishMark(scene: IncidentScene, queue: string): Promise<void> {
  const [, , last] = scene.hosts();
  const message = { routing_key: queue, payload: '1', payload_encoding: 'string' };
  for (const mark of ['intact-mark', 'end-of-marks'])
    await scene.api(last, 'POST', 'exchanges/%2F/amq.default/publish', {
      ...message,
      properties: { headers: { mark } },
    });
  const search = ['grep', '-rq', 'end-of-marks', `${data}/${last.node}/quorum`];
  await until('the mark on the disk', async () => (await last.run(search)).code === 0);
}

async function damage({ hosts, sh }: IncidentScene, files: string): Promise<void> {
  const [, , last] = hosts();
  // Ra saves the name of a new group only after half a second. A kill before that would be a second fault.
  await last.ctl('eval', '[dets:sync(Table) || Table <- dets:all()].');
  await last.killBroker();
  await sh(last, `LC_ALL=C sed -i s/intact-mark/broken-mark/ ${data}/${last.node}/quorum/*/${files}`);
}

function typed(text: string, words: string): readonly string[] {
  const line = lineWithWords(text, words);
  if (line === undefined) throw new Error(`no line with ${words} in:\n${text}`);
  return line.split(' ').slice(1);
}

async function killIn(scene: IncidentScene, state: string, argv: readonly string[]): Promise<void> {
  const repair = scene.start(...argv, '--yes', '--json', ...limits);
  const isOver = () => repair.stdout.includes(`"state":"${state}"`) || repair.child.exitCode !== null;
  await until(`the state ${state}`, isOver, { seconds: 600 });
  repair.child.kill('SIGKILL');
  expect((await repair.ended).code, repair.stdout + repair.stderr).toBe(-1);
}
