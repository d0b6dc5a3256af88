import { copyFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runReport, runReportText } from '../../../src/runs/progress/history-text.ts';
import { lastMessageText, outageLines } from '../../../src/runs/progress/outage-text.ts';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import { recordedApplications } from '../../../src/runs/steps/application-report.ts';
import { channelError, nodeDown, stamp, wrongType } from '../../checks/applications/log-lines.ts';
import { openScene, type Scene, type SceneOptions, statesOf } from '../../operations/simulation/scene.ts';
import { storedPath } from '../../operations/stored-run.ts';
import { prepareWay, wayFrom } from '../../operations/upgrade-via/way-scene.ts';

vi.mock('node:fs/promises', () => import('../../operations/simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedMembers,
  openOutsiders: (await import('../../operations/simulation/simulated-cluster.ts')).openSimulatedOutsiders,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../../operations/simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('../../operations/upgrade-via/way-scene.ts')).offeredVersions,
}));

/** The user app publishes a message a second to `orders`, and takes it, except during the breaks. */
function open(options: SceneOptions = {}, { interval = 5, queue = {} } = {}) {
  const scene: Scene = openScene(options);
  onTestFinished(() => scene.end());
  const now = () => Math.floor(scene.world.timeline.now() / 1000);
  const breaks = { publish: [] as number[][], ack: [] as number[][] };
  const broker = { overview: {}, messages: 0, status: 200, protocol: 'AMQP 0-9-1', hasFeed: true };
  const details = (name: keyof typeof breaks | undefined, age: number, step: number) => {
    const samples = Array.from({ length: age / step + 1 }, (_, index) => {
      const time = now() - (now() % step) - index * step;
      const counted = time - (time % interval);
      const silent = (name ? breaks[name] : []).map(([from = 0, to = 0]) => Math.max(0, Math.min(to, counted) - from));
      return { timestamp: time * 1000, sample: silent.reduce((rest, one) => rest - one, counted) };
    });
    return { samples };
  };
  const client = { user: 'app', peer_host: '10.0.0.7', name: 'app' };
  scene.world.sampled = (path, { msg_rates_age: age, msg_rates_incr: step, node_stats_age, columns }) => {
    const answer = (body: unknown) => ({ status: broker.status, body });
    if (node_stats_age) return answer([{ gc_num_details: details(undefined, 300, 5) }]);
    if (columns === 'queue,channel_details') return answer([{ queue: orders, channel_details: client }]);
    if (columns === 'name,vhost,user,protocol') return answer([{ ...client, vhost: '/', protocol: broker.protocol }]);
    if (typeof age !== 'number' || typeof step !== 'number') return undefined;
    const counters = { publish_details: details('publish', age, step), ack_details: details('ack', age, step) };
    if (path === 'overview') return answer({ message_stats: counters, ...broker.overview });
    if (path === 'channels')
      return answer([{ vhost: '/', ...client, connection_details: client, message_stats: counters }]);
    const stats = broker.hasFeed ? counters : { ack_details: counters.ack_details };
    return answer([{ ...orders, consumers: 1, messages: broker.messages, message_stats: stats, ...queue }]);
  };
  /** Returns a function that begins the break when it is first called. */
  const silence = (names: readonly (keyof typeof breaks)[], seconds = Number.POSITIVE_INFINITY, ago = 0) => {
    let isBegun = false;
    return () => {
      for (const name of isBegun ? [] : names) breaks[name].push([now() - ago, now() + seconds]);
      isBegun = true;
    };
  };
  const revive = () => {
    for (const one of [...breaks.publish, ...breaks.ack]) one[1] = Math.min(one[1] ?? 0, now());
  };
  return { ...scene, broker, silence, revive };
}

const orders = { vhost: '/', name: 'orders' };
const both = ['publish', 'ack'] as const;
const ended = ({ events }: Scene) => events.findLast((event) => event.event === 'ended');
const lastLines = (scene: Scene) => outageLines(ended(scene)?.applicationOutages ?? [], scene.world.timeline.now());
const stops = (scene: Scene) => statesOf(scene).filter((state) => state === 'stop').length;
const accept = (override: 'silent-clients' | 'refused-clients') => ({
  changed: { timeouts: {}, overrides: [override] },
});

it.each([
  ['upgrade', 1],
  ['restart', 1],
  ['upgrade-all-at-once', 3],
] as const)('%s pauses before its next step until the publisher is back', async (kind, stopped) => {
  const scene = open({ options: { kind } });
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both) } })).toMatchObject({ code: 75 });
  expect(ended(scene)?.message).toMatch(
    /again:\n {2}user app at 10.0.0.7 publishes no messages in \/; the last was at about [\d:]{8}\n {2}queue orders gets no messages; .*, probably from user app at 10.0.0.7$/,
  );
  expect(lastLines(scene)).toEqual([
    expect.stringMatching(
      /^publishing to queue orders \(probably user app at 10.0.0.7\) is not back. It has been silent since [\d:]{8}\.$/,
    ),
  ]);
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect([stops(scene), statesOf(scene).includes('flags')]).toEqual([stopped, false]);
  scene.revive();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expect(lastLines(scene)).toEqual([
    expect.stringMatching(/^publishing to queue orders .* is back since [\d:]{8}. It was silent for about \d min/),
  ]);
});

it('the removal of a node pauses too', async () => {
  const scene = open({ options: { kind: 'remove-node', nodes: ['rabbit@mq2'], overrides: ['queue-loss'] } });
  expect(await scene.use('run', { meanwhile: { 'stop-app': scene.silence(both) } })).toMatchObject({ code: 75 });
  scene.revive();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('a pause names the start of the step and the last message', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { drain: scene.silence(both) } });
  expect((await scene.use('status')).printed).toContain('paused, in watch-clients: messages');
  expect(ended(scene)?.message).toMatch(
    /which began at [\d:]{8}, do not flow again:\n.*the last was at about [\d:]{8}/,
  );
});

it.each([0, 1, 2, 3, 4])(
  'does not pause for a flow that ended 13 s before a drain, at second %i of a sample',
  async (late) => {
    for (const canary of [undefined, 1]) {
      const scene = open(canary ? { options: { canary } } : {});
      const { timeline } = scene.world;
      if (canary) await scene.use('run');
      await timeline.until(timeline.sleep(30_000 + late * 1000));
      const meanwhile = { drain: scene.silence(both, undefined, 13) };
      expect([(await scene.use(canary ? 'resume' : 'run', { meanwhile })).code, lastLines(scene)]).toEqual([0, []]);
    }
  },
);

it('status, history and the last lines have the same dead application, and the time of the whole run', async () => {
  const scene = open(wayFrom('3.12.13-1'));
  prepareWay(scene);
  const began = scene.world.timeline.now();
  await scene.use('run', { meanwhile: { stop: scene.silence(['publish']) } });
  const [line = ''] = lastLines(scene);
  await scene.use('resume', { ...acceptShown, killedIn: 'install' });
  await scene.world.timeline.until(scene.world.timeline.sleep(600_000));
  const history = () => {
    const runs = recordedRuns(scene.one.stateDirectory);
    return runs.flatMap((run) => (run.plan.way ? runReportText(runReport(run, runs, recordedApplications(run))) : []));
  };
  expect((await scene.use('status')).printed).toContain(line);
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  const { hint, total } = ended(scene) ?? {};
  expect([lastLines(scene), line]).toEqual([[line], expect.stringContaining('is not back')]);
  expect(hint).toMatch(
    /^What remains to do:\n {2}- Check or restart the application that was publishing to queue orders/,
  );
  expect(hint?.match(/What remains/g)).toHaveLength(1);
  for (const text of [line, hint, 'in all']) expect(history()[0]).toContain(text);
  expect(total?.seconds).toBeGreaterThan((scene.world.timeline.now() - began) / 1000 - 30);
  expect(Math.abs((total?.paused ?? 0) - 600)).toBeLessThan(30);
});

it('a way remembers an accepted consumer, and ends with it', async () => {
  const scene = open(wayFrom('3.12.13-1'));
  prepareWay(scene);
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(['ack']) } })).toMatchObject({ code: 75 });
  expect(ended(scene)?.message).toContain('user app at 10.0.0.7 takes no messages from queue orders');
  expect(ended(scene)?.hint).toContain('rabbitctl rolling-upgrade resume --accept');
  const waits = () => statesOf(scene).filter((state) => state === 'watch-clients').length;
  const before = waits();
  expect(await scene.use('resume', accept('silent-clients'))).toMatchObject({ code: 0 });
  expect(ended(scene)?.applicationOutages).toMatchObject([{ queue: 'orders', direction: 'consume', back: false }]);
  expect(waits() - before).toBeLessThan(stops(scene) + 1);
});

const acceptShown = { changed: { timeouts: {}, overrides: [], accepts: true } };

it.each([
  ['a run', undefined],
  ['a way', wayFrom('3.12.13-1')],
])('in %s, --accept covers the silence that the pause named, and no later one', async (_, way) => {
  const scene = open(way);
  if (way) prepareWay(scene);
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(['ack']) } })).toMatchObject({ code: 75 });
  const first = ended(scene)?.accept;
  expect(first?.findings).toEqual([
    expect.stringMatching(/^consuming from queue orders has stopped after the stop of/),
  ]);
  const later = { stop: scene.silence(['publish']) };
  expect(await scene.use('resume', { ...acceptShown, meanwhile: later })).toMatchObject({ code: 75 });
  expect([stops(scene), ended(scene)?.message]).toEqual([2, expect.stringContaining('publishes no messages')]);
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(await scene.use('resume', acceptShown)).toMatchObject({ code: 0 });
});

it('--accept does not cover a finding that no pause has shown', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { stop: scene.silence(both) }, killedIn: 'install' });
  expect(await scene.use('resume', acceptShown)).toMatchObject({ code: 75 });
  expect(scene.events).toContainEqual(expect.objectContaining({ message: expect.stringMatching(/accepts nothing/) }));
});

it('a flow that a drain has silenced stays noted through a kill', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { 'verify-drain': scene.silence(both) }, killedIn: 'install' });
  expect(await scene.use('resume')).toMatchObject({ code: 75 });
  expect(stops(scene)).toBe(1);
});

it('waits for a client that reconnects within a minute, and reports it', async () => {
  const scene = open();
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both, 60) } })).toMatchObject({ code: 0 });
  expect(lastLines(scene)).toEqual([
    expect.stringMatching(/is back since .* silent for about (55 s|1 min 0\d s) in all/),
  ]);
});

it.each([
  [['publish', 'ack'], 'publishing to queue orders'],
  [['ack'], 'consuming from queue orders'],
] as const)('a break in %j is one silence: a consumer without messages was not silent', async (names, flow) => {
  const scene = open();
  await scene.use('run', { meanwhile: { stop: scene.silence(names) } });
  await scene.world.timeline.until(scene.world.timeline.sleep(200_000));
  scene.revive();
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
  expect(lastLines(scene)).toEqual([expect.stringMatching(`^${flow} .* is back since .* about [45] min`)]);
});

it('after an unjudged step, a flow that had come back is not called back', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { stop: scene.silence(both) } });
  scene.revive();
  await scene.use('resume', { killedIn: 'install' });
  expect((await scene.use('status')).printed).toMatch(/queue orders .* has not been measured since/);
});

it('a second death has its own time', async () => {
  const scene = open();
  await scene.use('run', { meanwhile: { stop: scene.silence(both) } });
  scene.revive();
  const revived = scene.world.timeline.now();
  await scene.use('resume', { meanwhile: { stop: scene.silence(both) } });
  expect(lastLines(scene)).toEqual([
    expect.stringMatching(/is not back.* since .*, and was silent for about .* earlier/),
  ]);
  expect(Date.parse(ended(scene)?.applicationOutages?.[0]?.since ?? '')).toBeGreaterThan(revived);
});

it('adds at most an interval for each node if all flows go on, and reports nothing', async () => {
  const scene = open();
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  const waits = scene.events.flatMap((one) =>
    one.event === 'state-done' && one.state === 'watch-clients' ? one.seconds : [],
  );
  expect(waits.filter((seconds) => seconds > 5)).toEqual([]);
  expect(ended(scene)).not.toHaveProperty('applicationOutages');
});

it('ignores a flow that ended before the run, or between two nodes', async () => {
  const early = open();
  early.silence(both, undefined, 25)();
  expect(await early.use('run')).toMatchObject({ code: 0 });

  const scene = open({ options: { canary: 1 } });
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  scene.world.timeline.after(5000, scene.silence(both));
  await scene.world.timeline.until(scene.world.timeline.sleep(60_000));
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it.each([
  [0, 0],
  [40, 75],
])('a worker that stops with %i messages left ends the run with %i', async (left, code) => {
  const scene = open();
  Object.assign(scene.broker, { messages: 100, hasFeed: false });
  const quiet = scene.silence(both);
  const stop = () => {
    quiet();
    scene.broker.messages = left;
  };
  expect(await scene.use('run', { meanwhile: { stop } })).toMatchObject({ code });
});

it('a consumer of dead letters, whose queue is always empty, does not excuse its publisher', async () => {
  const scene = open();
  scene.broker.hasFeed = false;
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both) } })).toMatchObject({ code: 75 });
});

it('judges by user if a queue comes back under another name', async () => {
  const queue = { exclusive: true };
  const scene = open({}, { queue });
  const rename = () => Object.assign(queue, { name: 'other' });
  const { sampled } = scene.world;
  scene.world.sampled = (path, query) =>
    query.columns === 'queue,channel_details'
      ? { status: 200, body: [{ queue: { ...orders, ...queue }, channel_details: { user: 'app' } }] }
      : sampled(path, query);
  expect(await scene.use('run', { meanwhile: { stop: rename } })).toMatchObject({ code: 0 });
});

it.each([30, 60])('follows a retention policy with a sample every %i s', async (interval) => {
  expect(await open({}, { interval }).use('run')).toMatchObject({ code: 0 });
  const scene = open({}, { interval });
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both) } })).toMatchObject({ code: 75 });
  expect(stops(scene)).toBe(1);
});

it('says that it cannot watch flows whose samples are minutes apart', async () => {
  const scene = open({}, { interval: 100 });
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(ended(scene)?.applicationWarnings?.[0]?.message).toContain('sample_retention_policies.basic');
});

it.each([
  [{ overview: { disable_stats: true } }, 'statistics are off'],
  [{ overview: { rates_mode: 'none' } }, 'rates_mode is none'],
  [{ protocol: 'AMQP 1-0' }, 'do not count those of MQTT and AMQP 1.0'],
])('with %j, the flows are not checked', async (broker, reason) => {
  const scene = open();
  Object.assign(scene.broker, broker);
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both) } })).toMatchObject({ code: 0 });
  expect(ended(scene)?.applicationWarnings).toMatchObject([
    { unchecked: true, message: expect.stringContaining(reason) },
  ]);
});

it.each([
  ['4.3.6', 75],
  ['4.4.1', 0],
])('a STOMP client that shows no messages on %s ends the run with %i', async (target, code) => {
  const scene = open({ options: { target } });
  scene.broker.protocol = 'STOMP 1.2';
  expect(await scene.use('run', { meanwhile: { stop: scene.silence(both) } })).toMatchObject({ code });
});

it('lets go of a publisher that exits between two nodes, with the samples of its channel', async () => {
  const scene = open({ options: { canary: 1 } });
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  const { sampled, timeline } = scene.world;
  scene.world.sampled = (path, query) => (path === 'channels' ? { status: 200, body: [] } : sampled(path, query));
  timeline.after(5000, scene.silence(both));
  await timeline.until(timeline.sleep(60_000));
  expect(await scene.use('resume')).toMatchObject({ code: 0 });
});

it('reports no silence for a flow that went on during a long pause', async () => {
  const scene = open({ options: { canary: 1 } });
  await scene.use('run');
  await scene.world.timeline.until(scene.world.timeline.sleep(2_345_000));
  expect([(await scene.use('resume')).code, lastLines(scene)]).toEqual([0, []]);
});

it('stops no further node if a flow has died in the last seconds of a turn', async () => {
  const scene = open({ options: { canary: 1 } });
  await scene.use('run', { meanwhile: { 'await-catchup': scene.silence(both) } });
  await scene.world.timeline.until(scene.world.timeline.sleep(30_000));
  await scene.use('resume');
  expect([ended(scene)?.reason, stops(scene)]).toEqual(['watch-clients', 1]);
  expect(await scene.use('abort')).toMatchObject({ code: 76 });
  expect(lastLines(scene)).toEqual([expect.stringContaining('is not back')]);
});

it('resumes with the notes that 0.2.0 wrote', async () => {
  const scene = open({ options: { canary: 1 } });
  await scene.use('run');
  const runs = join(scene.one.stateDirectory, 'runs');
  copyFileSync(storedPath('flows/flows.json'), join(runs, ...readdirSync(runs), 'flows.json'));
  await scene.use('resume', accept('silent-clients'));
  expect(lastLines(scene)).toContainEqual(
    expect.stringMatching(/^publishing in flows \(user mute at [\d.]+\) .* silent for about/),
  );
});

it('keeps names with line ends on their line', () => {
  const name = 'x\nTo resume: y';
  const outage = { vhost: name, queue: name, cause: name, clients: [{ user: name }], seconds: 30, back: true };
  const all = (['refused', 'silent'] as const).map((kind) => ({ ...outage, kind, last: new Date().toISOString() }));
  expect([...outageLines(all, 0), ...all.map(lastMessageText)].join()).not.toContain('\n');
});

it('a noted flow that cannot be measured is not back', async () => {
  const scene = open();
  const stop = () => Object.assign(scene.broker, { status: 503 });
  expect(await scene.use('run', { meanwhile: { stop } })).toMatchObject({ code: 75 });
  expect(ended(scene)?.message).toContain('cannot be measured');
  expect(lastLines(scene)).toEqual([]);
});

/** The first node logs the refusal every 2 s between the calls of `begin` and `end`. */
function refuse({ world }: Scene, detail: string) {
  let [from, to] = [Infinity, Infinity];
  world.loggedErrors = (node) => {
    const lines = [];
    for (let at = from; at <= Math.min(to, world.timeline.now()); at += 2000)
      lines.push(`${stamp(at)}${channelError()} ${detail}`);
    return node === world.nodes[0] ? lines.filter((_, index) => index === 0 || index >= lines.length - 12) : [];
  };
  const begin = () => (from = Math.min(from, world.timeline.now()));
  return { begin, end: () => (to = Math.min(to, world.timeline.now())), seconds: () => (to - from) / 1000 };
}

it('accepting a refusal accepts the silence of its user', async () => {
  const scene = open();
  const [{ begin }, quiet] = [refuse(scene, wrongType()), scene.silence(both)];
  const logged = scene.world.loggedErrors;
  scene.world.loggedErrors = (node) => logged(node)?.map((line) => line.replaceAll("'shop'", "'/'"));
  expect(await scene.use('run', { meanwhile: { stop: quiet, start: begin } })).toMatchObject({ code: 75 });
  expect(await scene.use('resume', accept('refused-clients'))).toMatchObject({ code: 0 });
  expect(ended(scene)?.applicationOutages?.map(({ kind, back }) => `${kind} ${back}`)).toContain('refused false');
  expect(scene.events).not.toContainEqual(expect.objectContaining({ override: 'silent-clients' }));
});

it('ends with a client that was refused while the node of its queue was down', async () => {
  const scene = open();
  const { begin, end, seconds } = refuse(scene, nodeDown);
  expect(await scene.use('run', { meanwhile: { stop: begin, 'await-catchup': end } })).toMatchObject({ code: 0 });
  const [outage] = ended(scene)?.applicationOutages ?? [];
  expect(outage).toMatchObject({ kind: 'refused', clients: [{ user: 'app' }], code: '404' });
  expect(Math.abs((outage?.seconds ?? 0) - seconds())).toBeLessThan(3);
});
