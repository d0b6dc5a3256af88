import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { lockParameter, planParameter } from '../../../src/cluster/stored-runs/lock-record.ts';
import { Locked } from '../../../src/errors.ts';
import { upgradeViaSpec } from '../../../src/operations/upgrade-via/spec.ts';
import { runReport, runReportText } from '../../../src/runs/progress/history-text.ts';
import { recordedRuns } from '../../../src/runs/records/journal.ts';
import { runsTier } from '../../runner/tiers.ts';
import { isRelaxed, machineOf } from '../simulation/restart-work.ts';
import { endedOf, openScene, type Scene, type SceneOptions } from '../simulation/scene.ts';
import { killWayAtAnyStep } from './kills.ts';
import { addMirroredQueue, prepareWay, versionsIn, wayFrom } from './way-scene.ts';

vi.mock('node:fs/promises', () => import('../simulation/files-at-once.ts'));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('../simulation/simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('../simulation/owner.ts')).thisSimulatedOwner,
}));
vi.mock('../../../src/machines/packages/package-systems.ts', async (original) => ({
  ...(await original<object>()),
  availableVersions: (await import('./way-scene.ts')).offeredVersions,
}));
vi.mock('../../../src/runs/migration/procedure.ts', async () => ({
  migrateQueues: (await import('./way-scene.ts')).simulatedMigration,
}));
vi.mock('../../../src/runs/migration/run-plan.ts', async () => ({
  planRun: (await import('./way-scene.ts')).simulatedMigration.plan,
}));

let scenes: Scene[] = [];
function open(options: SceneOptions = wayFrom('3.12.13-1')): Scene {
  const scene = prepareWay(openScene(options));
  scenes.push(scene);
  return scene;
}
function openMirrored(old = '3.12.13-1'): Scene {
  const scene = open(wayFrom(old, { migrateQueues: true }));
  addMirroredQueue(scene);
  return scene;
}
afterEach(() => {
  const violations = scenes.flatMap(({ world }) => world.violations);
  for (const scene of scenes) scene.end();
  scenes = [];
  expect(violations).toEqual([]);
});

/** What has happened to the cluster, in order. */
const milestones = ({ world }: Scene) =>
  world.story.flatMap(
    (line) =>
      /rabbit@mq1 starts with (\S+)|flag (\S+) is enabled$|(converted on \S+)/.exec(line)?.slice(1).find(Boolean) ?? [],
  );

const relaxed = 'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true\n';
const permit = 'deprecated_features.permit.global_qos = false\n';

const wholeWay = ['3.13.7-1', 'message_containers', '4.2.5-1', 'rabbitmq_4.2.0', 'khepri_db', '4.3.0-1'];

function expectArrived(scene: Scene, context?: string): void {
  expect([versionsIn(scene), [...scene.world.parameters.keys()]], context).toEqual([['4.3.0'], []]);
}

it('the last lines repeat that clients of converted queues will be refused', async () => {
  const scene = openMirrored();
  for (const node of scene.world.nodes) machineOf(node).settings = relaxed.replace('true', 'false');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toMatch(/without a type will get error 406.*rolling-restart --put/);
});

it('keeps the mirroring if the promised default queue type has not been set', async () => {
  const scene = open(wayFrom('3.13.7-1', { migrateQueues: true, conversion: { defaultQueueType: 'quorum' } }));
  addMirroredQueue(scene);
  expect(await scene.use('run')).toMatchObject({ code: 75 });
  expect(endedOf(scene)).toMatch(/"reason":"policies".*default queue type of \/ has not become quorum/);
  const changed = { timeouts: {}, overrides: ['refused-clients'] } as const;
  expect(await scene.use('resume', { changed })).toMatchObject({ code: 0 });
});

it('the run ends with what remains to do', async () => {
  const scene = openMirrored('3.13.7-1');
  expect(await scene.use('run')).toMatchObject({ code: 0 });
  expect(endedOf(scene)).toMatch(
    /What remains to do.*90-relaxed_checks_on_redeclaration.conf to your configuration management.*replaced ha \(in \/\).*no replicas in \//s,
  );
});

describe('the plan', () => {
  it('shows every step, and changes nothing', async () => {
    const scene = openMirrored();
    const { code, printed } = await scene.use('plan');
    expect(code, printed).toBe(0);
    expect(printed.match(/^ {2}\d\. .*/gm)).toEqual([
      '  1.  upgrade 3.12.13 → 3.13.7, then enable its feature flags',
      '  2.  enable the plugin rabbitmq_shovel',
      '  3.  turn on the relaxed check, without a restart: writes /etc/rabbitmq/conf.d/90-relaxed_checks_on_redeclaration.conf',
      '  4.  convert the mirrored queues of virtual host /: 1 queue',
      '  5.  end the mirroring in the old policies: replaces ha (in /)',
      '  6.  upgrade 3.13.7 → 4.2.5, then enable its feature flags and Khepri',
      '  7.  upgrade 4.2.5 → 4.3.0, then enable its feature flags',
    ]);
    expect(printed).toMatch(/^For the queues and policies: rabbitctl rolling-upgrade --to 4.3.0 .*--details.* plan$/m);
    expect((await scene.useWith('plan', { details: true })).printed).toMatch(
      /cannot connect for about 12.*ha, for classic_queues: {"max-length":5}.*khepri_db moves all metadata.* 7\. /s,
    );
    expect([milestones(scene), scene.world.parameters.size]).toEqual([[], 0]);
  });

  it('names --via if one hop is not enough', async () => {
    const { code, printed } = await open().useWith('plan', { kind: 'upgrade', via: undefined as never });
    expect([code, printed]).toEqual([
      69,
      expect.stringMatching(/rolling-upgrade --to 4.3.0 --via auto --khepri .*plan/),
    ]);
  });

  it('has all obstacles of later hops, and --yes removes none', async () => {
    const scene = open(wayFrom('3.12.13-1', { khepri: false }, ['3.13.7-1']));
    addMirroredQueue(scene);
    const { code, printed } = await scene.use('run');
    expect(printed).toMatch(/✗ packages.*4\.2\.\d+ is not available.*Add --khepri.*Add --migrate-queues/s);
    expect([code, milestones(scene)]).toEqual([69, []]);
  });

  it('refuses a list that skips a series', async () => {
    const { code, printed } = await open().useWith('plan', { via: ['3.13.7', '4.1.3'] });
    expect([code, printed]).toEqual([69, expect.stringContaining('4.1.3 → 4.3.0 is not supported')]);
  });

  it('leaves a policy to the operator if exchanges would get another one', async () => {
    const scene = openMirrored();
    scene.world.policies.set('lost', {
      pattern: '.*',
      'apply-to': 'all',
      priority: -1,
      definition: { 'alternate-exchange': 'lost' },
    });
    const { code, printed } = await scene.use('plan');
    expect([code, printed]).toEqual([69, expect.stringContaining('may change their routing: lost')]);
  });
});

describe('settings and restarts', () => {
  function fileWith({ one }: Scene, content: string): string {
    const file = join(one.stateDirectory, '../50-limits.conf');
    writeFileSync(file, content);
    return file;
  }
  const settingsIn = ({ world }: Scene) => world.nodes.map((node) => machineOf(node).settings);
  const titles = (printed: string) => printed.match(/(?<=^ {2}\d\. +)\w[^,:\n]*/gm);

  it('turns the relaxed check on before the conversion, without a restart and for good', async () => {
    const scene = openMirrored('3.13.7-1');
    const { nodes } = scene.world;
    let atConversion: boolean[] = [];
    const replace = () => {
      atConversion = nodes.map(isRelaxed);
    };
    expect((await scene.use('run', { meanwhile: { replace } })).code).toBe(0);
    expect(milestones(scene)).toEqual(['message_containers', 'converted on 3.13.7', ...wholeWay.slice(2)]);
    expect([...atConversion, ...nodes.map(isRelaxed)]).toEqual(Array(6).fill(true));
    expect(endedOf(scene)).not.toContain('406');
  });

  it('a hop to 3.13 installs the file that the conversion needs, without a restart', async () => {
    const scene = openMirrored();
    expect((await scene.useWith('run', { put: fileWith(scene, relaxed) })).code).toBe(0);
    expect(milestones(scene)).toEqual(wholeWay.toSpliced(2, 0, 'converted on 3.13.7'));
    expect(settingsIn(scene)).toEqual([relaxed, relaxed, relaxed]);
  });

  it.each([
    ['heartbeat = 45\n', []],
    [relaxed, []],
    [permit, ['3.13.7-1']],
  ])('on 3.13, %s costs these restarts: %j', async (content, restarts) => {
    const scene = openMirrored('3.13.7-1');
    const put = fileWith(scene, content);
    expect((await scene.useWith('run', { put }, { killedIn: 'replace' })).killed).toBe(true);
    expect((await scene.use('resume')).code).toBe(0);
    expect(milestones(scene)).toEqual(['message_containers', ...restarts, 'converted on 3.13.7', ...wholeWay.slice(2)]);
    expect(settingsIn(scene)).toEqual([content, content, content]);
  });

  it.each(['one', 'other'] as const)('a restart that its own command has finished is done, at desk %s', async (at) => {
    const scene = openMirrored('3.13.7-1');
    const lose = () => void scene.world.queues.shift();
    expect(
      (await scene.useWith('run', { put: fileWith(scene, permit) }, { meanwhile: { rebalance: lose } })).code,
    ).toBe(75);
    expect(endedOf(scene)).toContain('on purpose: rabbitctl rolling-upgrade resume --accept');
    const changed = { timeouts: {}, overrides: ['missing-queues'] } as const;
    expect(await scene.useWith('resume', { kind: 'restart' }, { changed })).toMatchObject({
      code: 0,
      printed: expect.stringContaining('To go on: rabbitctl rolling-upgrade resume'),
    });
    expect((await scene.use('status', {}, scene[at])).printed).toMatch(/done +restart the nodes/);
    expect((await scene.use('resume --take-over', {}, scene[at])).code).toBe(0);
    expect(milestones(scene).filter((one) => one === '3.13.7-1')).toHaveLength(1);
    expectArrived(scene);
  });

  it('pauses before it installs a file that has changed since the plan', async () => {
    const scene = openMirrored('3.13.7-1');
    const put = fileWith(scene, 'heartbeat = 45\n');
    const change = () => utimesSync(put, 1, 1);
    expect((await scene.useWith('run', { put }, { meanwhile: { policies: change } })).code).toBe(75);
    expect([versionsIn(scene), JSON.stringify(scene.events)]).toEqual([
      ['3.13.7'],
      expect.stringContaining('has changed since'),
    ]);
  });

  it('restarts between 4.2 and 4.3 after the plugin for AMQP 1.0, and does not ask the operator to', async () => {
    const scene = open(wayFrom('3.13.7-1'));
    scene.world.plugins.push('rabbitmq_amqp1_0');
    const { printed } = await scene.use('plan');
    expect(titles(printed)?.slice(1)).toEqual([
      'upgrade 3.13.7 → 4.2.5',
      'restart the nodes on 4.2.5',
      'upgrade 4.2.5 → 4.3.0',
    ]);
    expect(printed).not.toContain('restart every node');
    expect((await scene.use('run', { killedOn: '"step 4 of' })).killed).toBe(true);
    expect((await scene.use('resume')).code).toBe(0);
    expect(milestones(scene).slice(-3)).toEqual(['khepri_db', '4.2.5-1', '4.3.0-1']);
  });

  it('ends the mirroring of a queue that --keep-classic names, without converting it', async () => {
    const scene = open(wayFrom('3.13.7-1', { migrateQueues: true, keepClassic: '^orders$' }));
    addMirroredQueue(scene);
    const { code, printed } = await scene.use('run');
    expect(printed).toContain('orders in / will have no replica, because --keep-classic applies');
    expect([code, milestones(scene).join().includes('converted')]).toEqual([0, false]);
  });

  it('leaves a priority queue classic, and says what that means', async () => {
    const scene = open(wayFrom('3.13.7-1', { migrateQueues: true }));
    addMirroredQueue(scene);
    Object.assign(scene.world.queues.at(-1) ?? {}, { arguments: { 'x-max-priority': 10 } });
    const { code, printed } = await scene.use('run');
    expect(printed).toContain('orders in / will have no replica, because quorum queues have no priorities');
    expect([code, milestones(scene).join().includes('converted')]).toEqual([0, false]);
  });
});

describe('a run', () => {
  it('takes the steps in order after one question, and then has nothing to do', async () => {
    const scene = openMirrored();
    const questions: string[] = [];
    const { code } = await scene.use('run', { answers: (question) => questions.push(question) > 0 });
    expect([code, questions]).toEqual([0, [expect.stringMatching(/7 steps.*1 virtual host will be disconnected/)]]);
    expect(milestones(scene)).toEqual(wholeWay.toSpliced(2, 0, 'converted on 3.13.7'));
    expect(scene.world.story.filter((line) => line.includes('enable rabbitmq_shovel'))).toHaveLength(3);
    expect(scene.world.policies.get('ha')).toMatchObject({
      'apply-to': 'classic_queues',
      definition: { 'max-length': 5 },
    });
    expectArrived(scene);

    const runs = recordedRuns(scene.one.stateDirectory);
    const reports = runs.map((run) => runReport(run, runs));
    const whole = reports.find(({ parts }) => parts !== undefined);
    expect(whole?.parts?.map(({ step, outcome }) => `${step} ${outcome}`).toSorted()).toEqual([
      '1 done',
      '4 done',
      '6 done',
      '7 done',
    ]);
    expect(reports.map(runReportText).join('\n')).toContain(`step 6 of run ${whole?.run}`);

    expect((await scene.use('run')).code).toBe(0);
    expect(endedOf(scene)).toContain('nothing-to-do');
  });

  it('enables the flags that are off, and Khepri, before a first hop from 4.2', async () => {
    const scene = open(wayFrom('4.2.5-1'));
    expect((await scene.use('run')).code).toBe(0);
    expect(milestones(scene)).toEqual(['message_containers', 'rabbitmq_4.2.0', 'khepri_db', '4.3.0-1']);
  });

  it('pauses before a hop that has a new blocker, and admits a restart but no other upgrade', async () => {
    const scene = open();
    const { alarms } = scene.world;
    const raise = () => versionsIn(scene).includes('3.13.7') && void alarms.add('disk rabbit@mq2');
    expect((await scene.use('run', { meanwhile: { hop: raise } })).code).toBe(75);
    expect(endedOf(scene)).toMatch(/"reason":"hop".*step 2 of 3, upgrade 3.13.7 → 4.2.5: the checks found 1 blocker/);
    expect((await scene.use('status', {}, scene.other)).printed).toMatch(/1\. +done.*2\. +to do.*resume --take-over/s);
    alarms.clear();
    expect((await scene.use('run')).error).toBeInstanceOf(Locked);
    expect((await scene.useWith('run', { kind: 'upgrade', target: '4.2.5' })).error).toBeInstanceOf(Locked);

    expect((await scene.useWith('run', { kind: 'restart' }, { interruptedIn: 'drain' })).code).toBe(130);
    expect((await scene.use('resume')).code).toBe(75);
    expect(endedOf(scene)).toContain('rolling-restart');
    expect((await scene.useWith('resume', { kind: 'restart' })).code).toBe(0);
    expect((await scene.use('resume')).code).toBe(0);
    expectArrived(scene);
  });

  it('pauses before Khepri if messages were retained after the plan, until their loss is accepted', async () => {
    const scene = open(wayFrom('3.13.7-1'));
    const retain = () => {
      for (const node of scene.world.nodes) node.retained = 2;
    };
    expect((await scene.use('run', { meanwhile: { stop: retain } })).code).toBe(75);
    expect(endedOf(scene)).toContain('has 2 retained messages');
    expect(milestones(scene)).not.toContain('khepri_db');
    expect((await scene.use('resume', { changed: { timeouts: {}, overrides: [], accepts: true } })).code).toBe(0);
    expectArrived(scene);
  });

  it('--accept lifts the blocker of one hop, and the next hop pauses again', async () => {
    const scene = open();
    const shrink = () => {
      const queue = scene.world.queues.find(({ type }) => type === 'quorum');
      if (queue && versionsIn(scene).includes('3.13.7')) queue.members = queue.members.slice(0, 2);
    };
    expect((await scene.use('run', { meanwhile: { hop: shrink } })).code).toBe(75);
    expect(endedOf(scene)).toMatch(/step 2 of 3.*found 1 blocker.*for this step only: .* resume --accept/);
    const changed = { timeouts: {}, overrides: [], accepts: true };
    expect((await scene.use('resume', { changed })).code, endedOf(scene)).toBe(75);
    expect(endedOf(scene)).toMatch(/step 3 of 3.*found 1 blocker/);
    expect((await scene.use('resume', { changed })).code, endedOf(scene)).toBe(0);
  });

  it('waits for a blocker that passes', async () => {
    const scene = open();
    const { alarms, timeline } = scene.world;
    const raise = () => {
      alarms.add('disk rabbit@mq2');
      timeline.after(100_000, () => alarms.clear());
    };
    expect((await scene.use('run', { meanwhile: { hop: raise } })).code).toBe(0);
  });

  it('applies an option of resume to one hop only', async () => {
    const scene = open();
    expect((await scene.use('run', { interruptedIn: 'stop' })).code).toBe(130);
    const changed = { timeouts: {}, overrides: ['missing-queues'] } as const;
    expect((await scene.use('resume', { changed, interruptedOn: 'step 3 of 3' })).code).toBe(130);
    expect((await scene.use('resume --take-over', {}, scene.other)).code).toBe(0);
    const overridden = new Set(scene.events.flatMap(({ event, run }) => (event === 'override' ? run : [])));
    const targets = scene.events.flatMap((one) =>
      one.event === 'started' && overridden.has(one.run) ? one.target : [],
    );
    expect(new Set(targets)).toEqual(new Set(['4.3.0', '3.13.7-1']));
  });

  it('pauses after the canary of each hop', async () => {
    const scene = open(wayFrom('3.13.7-1', { canary: 1 }));
    const seen = [];
    for (const action of ['run', 'resume', 'resume'] as const)
      seen.push([(await scene.use(action)).code, ...versionsIn(scene)]);
    expect(seen).toEqual([
      [75, '3.13.7', '4.2.5'],
      [75, '4.2.5', '4.3.0'],
      [0, '4.3.0'],
    ]);
  });

  it('pauses before an outage that has grown far beyond the confirmed one', async () => {
    const scene = open(wayFrom('3.12.13-1', { migrateQueues: true, canary: 1 }));
    addMirroredQueue(scene);
    expect((await scene.use('run')).code).toBe(75);
    for (let more = 0; more < 9; more++) addMirroredQueue(scene, `orders${more}`);
    expect((await scene.use('resume')).code).toBe(75);
    expect(JSON.stringify(recordedRuns(scene.one.stateDirectory))).toContain('the backlog has grown');
    expect(milestones(scene).join()).not.toContain('converted');
  });

  it('keeps a policy that mirrors a new queue, and converts that queue on resume', async () => {
    const scene = openMirrored('3.13.7-1');
    expect((await scene.use('run', { meanwhile: { policies: () => addMirroredQueue(scene, 'orders-2') } })).code).toBe(
      75,
    );
    expect(endedOf(scene)).toContain('still mirrors queues: orders-2');
    expect(scene.world.policies.get('ha')).toMatchObject({ definition: { 'ha-mode': 'all' } });
    expect((await scene.use('resume')).code).toBe(0);
    expectArrived(scene);
  });
});

it('the whole accepts every override of its parts', () => {
  const { overrides, parts = [] } = upgradeViaSpec;
  expect(parts.flatMap((part) => Object.keys(part.overrides)).filter((name) => !(name in overrides))).toEqual([]);
});

describe('a resume without a terminal', () => {
  function openWithLateFlag(): Scene {
    const scene = open(wayFrom('3.13.7-1'));
    scene.world.flags.push({ name: 'rabbitmq_4.3.0', since: '4.3.0', state: 'disabled', stability: 'stable' });
    return scene;
  }

  it('keeps the --yes of the start', async () => {
    const scene = openWithLateFlag();
    await scene.use('run', { interruptedIn: 'stop' });
    expect((await scene.use('resume --take-over', { cannotAsk: true }, scene.other)).code).toBe(0);
    expect(milestones(scene)).toContain('rabbitmq_4.3.0');
  });

  it('pauses at a question that nobody has answered, and prints the command that answers it', async () => {
    const scene = openWithLateFlag();
    await scene.use('run', { interruptedIn: 'stop', answers: () => true });
    expect((await scene.use('resume', { cannotAsk: true })).code).toBe(75);
    expect(endedOf(scene)).toContain('Enable them?\\nTo confirm: rabbitctl rolling-upgrade resume --yes"');
    expect(milestones(scene)).not.toContain('rabbitmq_4.3.0');
    expect((await scene.use('resume')).code).toBe(0);
  });
});

describe('abort', () => {
  it('rolls the open hop back with one question, and the same command goes on from two versions', async () => {
    const scene = open();
    const breakBoot = () => versionsIn(scene).join() === '3.13.7,4.2.5' && void failOnce();
    const failOnce = () => scene.world.nodes.find(({ drained }) => drained)?.mishaps.add('boot-fails');
    expect((await scene.use('run', { meanwhile: { stop: breakBoot } })).code).toBe(75);
    expect((await scene.use('status')).printed).toMatch(/2\. +half-way.*to 4\.2\.5-1, run .*half-way: start.*To roll/s);
    for (const { mishaps } of scene.world.nodes) mishaps.clear();

    const questions: string[] = [];
    expect((await scene.use('abort', { answers: (question) => questions.push(question) > 0 })).code).toBe(76);
    expect([questions.length, versionsIn(scene), scene.world.parameters.size]).toEqual([1, ['3.13.7', '4.2.5'], 0]);
    await scene.sleep(60);
    expect((await scene.use('run')).code).toBe(0);
    expectArrived(scene);
  });

  it('ends an open migration from another machine', async () => {
    const scene = openMirrored('3.13.7-1');
    await scene.use('run', { killedIn: 'replace' });
    expect((await scene.use('abort', {}, scene.other)).error).toBeInstanceOf(Locked);
    expect((await scene.use('abort --take-over', {}, scene.other)).code).toBe(76);
    expect(scene.world.story.join('\n')).toContain('the run was aborted; clients are let in');
    expect(scene.world.parameters.size).toBe(0);
    expect((await scene.use('status')).printed).toContain('another account or machine ended it');
  });
});

describe('after kill -9', () => {
  it('starts a hop again that had taken the lock but stored no plan', async () => {
    const scene = open();
    await scene.use('run', { killedIn: 'stage' });
    expect(scene.world.parameters.delete(planParameter) && scene.world.parameters.has(lockParameter)).toBe(true);
    expect((await scene.use('resume --take-over', {}, scene.other)).code).toBe(0);
    expect(milestones(scene)).toEqual(wholeWay);
  });

  it.each([
    '"step 2 of',
    '"state":"relaxed-check"',
    '"state":"migrate"',
    '"state":"replace"',
    '"state":"policies"',
    'was replaced',
    '"step 7 of',
    'flag khepri_db',
  ])('at %s, another machine finishes the way', async (killedOn) => {
    const scene = openMirrored();
    expect((await scene.use('run', { killedOn })).killed).toBe(true);
    expect((await scene.use('resume --take-over', {}, scene.other)).code, endedOf(scene)).toBe(0);
    expect(milestones(scene)).toEqual(wholeWay.toSpliced(2, 0, 'converted on 3.13.7'));
    expectArrived(scene);
  });

  it('at any step, either machine finishes the way', { timeout: 1_800_000 }, () =>
    killWayAtAnyStep(openMirrored, runsTier('all') ? 13 : 613),
  );
});
