import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import type { Cluster } from '../../src/cluster/cluster.ts';
import type { LockRecord } from '../../src/cluster/stored-runs/lock-record.ts';
import type { Member, QueryableMember } from '../../src/cluster/stored-runs/member.ts';
import { hasTarget } from '../../src/machines/packages/package-manager.ts';
import { readProgress } from '../../src/operations/move-messages/move-run.ts';
import { readPausedMove } from '../../src/operations/move-messages/paused-moves.ts';
import { moveMessages } from '../../src/operations/move-messages/procedure.ts';
import { readRecords } from '../../src/operations/move-vhost/record.ts';
import { readRecord, readScript } from '../../src/operations/rolling-restart/restart-record.ts';
import { readManifest } from '../../src/runs/backup-files/backup-directory.ts';
import { verifyBackupParts } from '../../src/runs/backup-files/verify.ts';
import { claimFile, readMachine } from '../../src/runs/install/machine.ts';
import { readClusterLock, readStoredPlan } from '../../src/runs/lock/read-lock.ts';
import { readMigrations } from '../../src/runs/migration/plan/record.ts';
import { planText } from '../../src/runs/progress/plan-text.ts';
import { unfinishedRun } from '../../src/runs/records/journal.ts';
import { getsPackages } from '../../src/runs/records/plan.ts';
import { digestOf } from '../../src/runs/records/withheld-programs.ts';
import { localHost } from '../../src/ssh/local.ts';
import { run } from '../cli/world.ts';
import { fakeApi } from '../commands/fakes.ts';
import { MoveScene } from '../operations/move-scene.ts';
import { specs } from '../operations/specs.ts';
import { storedPath } from '../operations/stored-run.ts';

// rabbitctl 0.1.0 wrote these files with a lab node. Users have such files, so never regenerate them.

const stored = (path: string) => fileURLToPath(new URL(`../fixtures/written-by-0.1.0/${path}`, import.meta.url));
const textOf = (path: string) => readFileSync(stored(path), 'utf8');
const linesOf = (path: string) =>
  textOf(path)
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));

/** stderr would name every key that is not understood. */
async function answer(...words: string[]) {
  const { code, stdout, stderr } = await run([...words, '-o', 'json'], { env: { XDG_STATE_HOME: stored('state') } });
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
  return JSON.parse(stdout);
}

it('reads the config file', async () => {
  const rows: Record<string, unknown>[] = await answer('--config', stored('config.toml'), '-C', 'staging', 'settings');
  expect(Object.fromEntries(rows.map(({ setting, value }) => [setting, value]))).toMatchObject({
    url: 'https://mq.example.com:15671',
    username: 'deploy',
    password: expect.stringContaining('STAGING_RABBITMQ_PASSWORD'),
    ca: '/etc/ssl/ca.pem',
  });
});

it('finds the paused run with its plan and every event', async () => {
  const paused = unfinishedRun(stored('state/rabbitctl'), specs.restart, { cluster: 'lab', members: ['rabbit@gp1'] });
  if (paused === undefined) throw new Error('the paused run was not found');
  expect(paused.events).toEqual(linesOf(`state/rabbitctl/runs/${paused.run}/journal.jsonl`));
  expect(planText(specs[paused.plan.options.kind], paused.plan, [])).toMatch(
    /rolling-restart of lab.*rabbit@gp1 +4\.0\.5 +1 leader.*hook/s,
  );
  expect(await answer('-n', 'rabbit@gp1', 'rolling-restart', 'history', paused.run)).toMatchObject({
    sittings: [{ ended: { outcome: 'paused', reason: 'hook-before' } }],
    nodes: [{ name: 'rabbit@gp1', done: false }],
  });
});

it('verifies every file of the backup', async () => {
  const manifest = await readManifest(stored('backup'));
  expect(manifest).toEqual(JSON.parse(textOf('backup/manifest.json')));
  const parts = { definitions: manifest.definitions, configuration: manifest.nodes };
  expect((await verifyBackupParts(stored('backup'), parts)).filter(({ level }) => level !== 'ok')).toEqual([]);
  expect(await answer('diff-definitions', stored('backup'), stored('backup/definitions.json'))).toMatchObject({
    equal: true,
  });
});

it('verifies a backup of version 2, and finds the replica that its node had moved', async () => {
  const directory = storedPath('moved-data-backup');
  const manifest = await readManifest(directory);
  expect(manifest).toMatchObject({ version: 2, nodes: [{ name: 'rabbit@mq1', replicas: 1, isWhole: true }] });
  const replicas: unknown[] = [];
  const verdicts = await verifyBackupParts(directory, {
    definitions: manifest.definitions,
    configuration: manifest.nodes,
    data: manifest.nodes,
    onData: (data) => replicas.push(...data.replicas),
  });
  expect([verdicts.map(({ level }) => level), replicas]).toEqual([['ok', 'ok'], [['2F_ORDERS', 'quorum']]]);
});

it.each(['watch.ndjson', 'health.ndjson'])('replays every record of %s', async (file) => {
  expect(await answer('watch', '--replay', stored(file), '--speed', '0')).toMatchObject(linesOf(file));
});

// test/hosts/migration/stored.ts ends these migrations on a real node.
it.each([
  ['replace', 'in-place', 'move-out'],
  ['move-in', 'in-place', 'replace'],
  ['beside', 'beside', 'let-in'],
  ['finish', 'finish', undefined],
])('reads the record of a migration in %s', async (stage, way, lastDone) => {
  const { definitions } = JSON.parse(textOf(`migrations/${stage}.json`));
  const api = fakeApi({ 'GET global-parameters': definitions.global_parameters });
  const found = await readMigrations({ api, members: async () => [{ name: 'rabbit@m1' }] } as unknown as Cluster);
  expect(found).toMatchObject([{ way, vhost: 'shop/stored (ü)', queues: [{ name: 'orders', messages: 20 }] }]);
  expect(found[0]?.done.at(-1)).toBe(lastDone);
});

// test/hosts/migration/stored-moments.test.ts ends these runs on a real node.
it.each([
  ['migrate-queues', undefined, 12],
  ['change-queue', 'change-queue', 1],
])('reads the record of %s between the deletion of a queue and its declaration', async (file, command, queues) => {
  const { states } = JSON.parse(readFileSync(storedPath(`migrations/${file}.json`), 'utf8'));
  const api = fakeApi({ 'GET global-parameters': states['the gap'].definitions.global_parameters });
  const [found] = await readMigrations({ api, members: async () => [{ name: 'rabbit@mq1' }] } as unknown as Cluster);
  expect([found?.command, found?.queues.length, found?.done.at(-1)]).toEqual([command, queues, 'move-out']);
});

// These are the records of the migration `replace`, and a made-up move, in the format of version 2.
it('reads packed records', async () => {
  const parameters: { name: string }[] = JSON.parse(textOf('../packed-records/global-parameters.json'));
  const api = fakeApi({
    'GET global-parameters': parameters,
    ...Object.fromEntries(parameters.map((one) => [`GET global-parameters/${one.name}`, one])),
  });
  const cluster = { api, members: async () => [{ name: 'rabbit@m1' }] } as unknown as Cluster;
  expect(await readMigrations(cluster)).toMatchObject([{ way: 'in-place', queues: [{ name: 'orders' }] }]);
  expect(await readRecords(api, ['rabbit@m1'])).toMatchObject([{ counted: [{ name: 'orders', messages: 20 }] }]);
  const { held } = await readClusterLock(cluster);
  expect(held && (await readStoredPlan(cluster, held))).toMatchObject({ task: expect.stringContaining('orders') });
});

it('recognises the hook that a plan of version 3 withholds', async () => {
  const parameters: { name: string }[] = JSON.parse(textOf('../withheld-programs/global-parameters.json'));
  const api = fakeApi(Object.fromEntries(parameters.map((one) => [`GET global-parameters/${one.name}`, one])));
  const cluster = { api, members: async () => [{ name: 'rabbit@mq1' }] } as unknown as Cluster;
  const held = (await readClusterLock(cluster)).held as LockRecord;
  const digest = digestOf({ argv: ['env', 'LB_TOKEN=Very5ecretToken', 'false'], where: 'local' }, held.run);
  expect((await readStoredPlan(cluster, held)).withheld).toEqual({ 'hook-before': digest });
});

/** Commit 85ac811c was killed during these runs. */
function killedRun(kind: 'create-cluster' | 'upgrade') {
  const found = unfinishedRun(stored('packages/state/rabbitctl'), specs[kind], {
    cluster: 'lab',
    members: ['rabbit@ex1'],
  });
  if (found === undefined) throw new Error(`the run of ${kind} was not found`);
  expect(found.events).toEqual(linesOf(`packages/state/rabbitctl/runs/${found.run}/journal.jsonl`));
  return found;
}

it('matches the claim of --install with its run', async () => {
  const { run: id, plan } = killedRun('create-cluster');
  // Runs the inspection without sudo, on the stored claim.
  const inspect = (argv: readonly string[]) => {
    const script = argv.find((word) => word.includes(claimFile)) ?? '';
    const env = { CLAIM: stored('packages/install-claim') };
    return localHost().run(['sh', '-c', script.replaceAll(claimFile, '"$CLAIM"')], { env });
  };
  const member = { name: 'rabbit@ex1', node: { host: { name: 'ex1', run: inspect } } } as unknown as QueryableMember;
  expect((await readMachine(member)).claim).toEqual({ run: id, node: 'rabbit@ex1', stage: 'installed' });
  expect(planText(specs[plan.options.kind], plan, [])).toMatch(
    /create-cluster of lab: 2 nodes.*Erlang 1:27.*14 packages/s,
  );
});

it('judges an upgrade whose plan names no Erlang by the package of RabbitMQ alone', () => {
  const { nodes } = killedRun('upgrade').plan;
  const upgraded = { version: '4.0.5-6+deb13u2+patch1', packages: [] };
  expect(nodes.map((node) => [getsPackages(node), hasTarget(upgraded, node)])).toEqual([[true, true]]);
});

/** A run of 0.2.0. test/hosts/stored-runs.test.ts ends these on a real node. */
function pausedRun(name: string, kind: 'restart' | 'move-messages') {
  const found = unfinishedRun(storedPath(name), specs[kind], { cluster: 'lab', members: ['rabbit@mq1'] });
  if (found === undefined) throw new Error(`the run in ${name} was not found`);
  return found;
}

it('finds the finished work in the record of a restart', async () => {
  const script = readScript.replace('/var/lib/rabbitctl/restarts/$1/$2', '$RECORD');
  const env = { RECORD: storedPath('restart/record') };
  const inspect = (argv: readonly string[]) => localHost().run(['sh', '-c', script, ...argv.slice(-3)], { env });
  const member = { name: 'rabbit@mq1', node: { host: { name: 'mq1', run: inspect } } } as unknown as Member;
  const record = await readRecord(pausedRun('restart', 'restart'), member);
  expect(record).toMatchObject({ isPrepared: true, left: [], isSaved: true, awaitsReboot: false });
});

function pausedMove(name: string) {
  const { run: id, plan } = pausedRun(name, 'move-messages');
  const { definitions } = JSON.parse(readFileSync(storedPath(`${name}/cluster.json`), 'utf8'));
  const scene = new MoveScene();
  for (const parameter of definitions.global_parameters)
    scene.stored.set(`global-parameters/${parameter.name}`, parameter);
  return { scene, id, plan: JSON.parse(JSON.stringify(plan).replace('"vhost":"moves"', '"vhost":"shop"')) };
}

it('ends a move whose shovel completed its batch during the pause', async () => {
  const { scene, id, plan } = pausedMove('move-to');
  scene.transfer(2 * 512);
  expect(await moveMessages.run({ ...scene.engine(plan), run: id })).toMatchObject({ moved: { messages: 2400 } });
  expect([scene.dead.messages, scene.orders.messages, scene.temporary]).toEqual([100, 2400, []]);
});

it('reads the progress of a move to the origins', async () => {
  const { scene, id, plan } = pausedMove('move-to-origin');
  const { details } = await moveMessages.progress(scene.cluster, plan, id);
  expect(details?.join()).toMatch(/1000 of 2400 messages moved from dead to their origins, and up to 1000 more/);
});

it('keeps the filter of a move of version 4 in its journal, its stored plan and the paused moves', async () => {
  const path = (name: string) => stored(`../filtered-move/${name}`);
  const clusterOf = (file: string) => {
    const parameters: { name: string }[] = JSON.parse(readFileSync(path(file), 'utf8'));
    const api = fakeApi(Object.fromEntries(parameters.map((one) => [`GET global-parameters/${one.name}`, one])));
    return { api, members: async () => [{ name: 'rabbit@mq1' }] } as unknown as Cluster;
  };
  const working = clusterOf('working.json');
  const held = (await readClusterLock(working)).held as LockRecord;
  const plans = [
    unfinishedRun(path(''), specs['move-messages'], { cluster: 'lab', members: ['rabbit@mq1'] })?.plan,
    await readStoredPlan(working, held),
    (await readPausedMove(clusterOf('paused.json').api, held.run))?.plan,
  ];
  expect(plans.map((plan) => plan?.options.move?.filter)).toEqual(Array(3).fill(['body.t=0']));
  expect(await readProgress(working.api, held.run)).toMatchObject({ moved: 0, batch: { size: 1000 } });
});
