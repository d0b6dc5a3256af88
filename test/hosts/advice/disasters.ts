import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { countMessages } from '../../traffic/messages-kept.ts';
import { lineWithWords } from './advised-line.ts';
import { type IncidentScene, incidentScene, offeredOptions } from './incident-scene.ts';

/** Adds the tests. Each repair is typed as `health` prints it, killed, and resumed. */
export function disasters(lab: () => Lab, which: 'all' | 'a lost majority' = 'all'): void {
  // A stream coordinator that an earlier test started on one node would add the survivor only after a minute.
  beforeAll(() => lab().reset());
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

  if (which === 'all') {
    test('a damaged write-ahead log', () => damagedLog(scene));
    test('a dead replica', async () => {
      await deadReplica(scene);
      await restartAndCount();
    });
    test('the lost machines return', { timeout: 1_500_000 }, () =>
      lostMachinesReturn(scene, lab().version.startsWith('3.')),
    );
  }
  test('a lost majority', async () => {
    const closing = await lostMajority(scene);
    await restartAndCount();
    const [, blank, survivor] = scene.hosts();
    await scene.publish(survivor, 'orders');
    await scene.publish(survivor, 'events');
    await fill(scene, survivor, { 'far-classic': 'classic', 'far-quorum': 'quorum', 'far-stream': 'stream' });
    await blank.startBroker();
    await scene.follow(`add-node --with-replicas --sync-cookie ${blank.node}`, closing, 0, '--yes', ...limits);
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
    `ls -d ${data}/../rabbitctl-repair-*/${survivor.node}/quorum && test ! -e ${data}/${survivor.node}/force_load`,
  );
  expect.soft(await boundQueues(scene)).toEqual(['events', 'orders']);
  return closing;
}

/** The survivor hangs at boot, and the power of the others returns after the repair. Ends with three members again. */
async function lostMachinesReturn(scene: IncidentScene, usesMnesia: boolean): Promise<void> {
  const [first, second, survivor] = scene.hosts();
  const queues = ['kept-quorum', 'kept-stream', 'kept-classic'];
  const expectMessages = async (count: number) => {
    const counts = queues.map((queue) => scene.count(survivor, queue, count, queue === 'kept-stream'));
    expect(await Promise.all(counts)).toEqual([count, count, count]);
  };
  const healthSays = async (text: string, ...options: readonly string[]) => {
    const report = await scene.healthSays(text, ...options);
    expect.soft(report).not.toMatch(/start-node|start-cluster|start_app|rabbitmq_management|force_standalone/);
    return report;
  };
  await fill(scene, first, { 'kept-quorum': 'quorum', 'kept-stream': 'stream', 'lost-classic': 'classic' });
  await fill(scene, survivor, { 'kept-classic': 'classic', köln: 'stream' });
  expect.soft(await scene.sh(survivor, `ls ${data}/${survivor.node}/stream`)).toContain('__k_ln_');
  await survivor.ctl('eval', '[dets:sync(Table) || Table <- dets:all()].');
  await survivor.killBroker();
  if (usesMnesia) {
    // Without the survivor, the others boot only if the disk of one of them says that it went down last.
    await second.powerOff();
    for (const down of [survivor, second]) await scene.awaitSeen(first, down, false);
    await first.ctl('eval', 'mnesia:sync_log().');
  }
  await Promise.all([first.powerOff(), second.powerOff()]);
  await scene.sh(survivor, 'systemctl reset-failed; systemctl start --no-block rabbitmq-server');
  await scene.healthSays('is waiting for');
  const repair = typed(await healthSays('has no majority'), 'repair-node --gone');
  expect.soft(typed(await scene.run(69, 'doctor', first.node), 'repair-node --gone')).toEqual(repair);
  const paused = await scene.run(75, ...repair, '--allow-lost-majority', '--allow-unreached-node', '--yes', ...limits);
  expect.soft(paused).toMatch(/lost-classic.*All other queues work/s);
  await expectMessages(50);
  expect.soft(await healthSays('repair-node is paused')).toContain('repair-node resume');
  const closing = await scene.follow('repair-node resume --accept', paused, 0, '--yes');
  for (const queue of queues) await scene.publish(survivor, queue, 100);
  await healthSays('was given up');

  await Promise.all([first.powerOn(), second.powerOn()]);
  for (const options of [[], ['--api-only']])
    expect.soft(await healthSays(`runs, although ${survivor.node} has given it up`, ...options)).toContain('critical');
  await expectMessages(100);
  await survivor.stopBroker();
  expect
    .soft(await scene.healthSays('Start only this node'))
    .not.toMatch(/start-cluster|✗ leaders|start-node \S+[12]$/m);
  await survivor.startBroker();
  await expectMessages(100);

  await Promise.all([first.killBroker(), second.killBroker()]);
  await scene.sh(second, `mv -T ${data}/${second.node} ${data}/gone`);
  const report = await healthSays('no longer has the old data');
  expect.soft(await scene.run(69, 'start-node', first.node)).toContain('must stay down');
  const rejoin = typed(report, `repair-node --sync-cookie ${first.node}`);
  expect.soft(await scene.run(69, ...rejoin, '--yes')).toMatch(/never\s+had.*kept-quorum/s);
  await scene.run(0, ...rejoin, '--allow-data-loss', '--yes', ...limits);
  await second.startBroker();
  await scene.follow(`add-node --with-replicas --sync-cookie ${second.node}`, closing, 0, '--yes', ...limits);
  await scene.expectHealthy(survivor);
  await expectMessages(100);
  await scene.sh(survivor, `! ls ${data}/${survivor.node}/rabbitctl-given-up-*`);
  for (const queue of [...queues, 'köln']) await scene.api(survivor, 'DELETE', `queues/%2F/${queue}`);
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
