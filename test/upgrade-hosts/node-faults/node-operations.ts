import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { LabHost } from '../../lab/lab-host.ts';
import { until } from '../../lab/until.ts';
import { installedOn, publishVersions } from '../cluster-of-lab.ts';
import type { Operation } from './operation.ts';
import type { Scene } from './scene.ts';
import { adviceIn } from './terminal.ts';

/** An operation beside a full quorum queue, which must end with a replica on each member. */
const onNodes = (line: (scene: Scene) => string | Promise<string>): Omit<Operation, 'risky'> => ({
  over: 'ssh',
  prepare: (scene) => scene.fillOrders('quorum').then(() => line(scene)),
  expectDone: async (scene) => {
    const members = (await scene.nodes()).map(({ name }) => name).toSorted();
    // Not the statistics: they can show the members that a former leader knew last.
    const group = `{ok, Members, _} = ra:members({'${scene.vhost}_orders', node()}), io:format("~p~n", [Members]).`;
    const hasReplicas = async () => {
      const { stdout } = await scene.witness.ctl('eval', group);
      assert.deepEqual(stdout.match(/rabbit@\w+/g)?.toSorted(), members);
      assert.deepEqual((await scene.queue('orders'))?.members?.toSorted(), members);
      return true;
    };
    await until('a replica on each member', hasReplicas, { seconds: 20 });
  },
});

const typesNext =
  (topic: RegExp): NonNullable<Operation['afterwards']> =>
  async ({ terminal }, { code, lastWords }) =>
    code !== 0 || terminal.succeed(adviceIn(lastWords, topic) ?? assert.fail(`it does not advise ${topic.source}`));

export const removeNode: Operation = {
  ...onNodes(({ third }) => `remove-node ${third.node}`),
  risky: {
    shrink: { kill: 'leader 4.3 abort', partition: 'third ignore' },
    leave: { kill: 'asked autoheal', partition: 'leader 4.2' },
    forget: { kill: 'leader 4.3', partition: 'asked 4.3' },
  },
  others: { drain: {}, 'verify-drain/end': { kill: 'leader 4.2' }, 'stop-app': {} },
  members: ({ asked, leader }) => [asked, leader],
  changesHosts: true,
};

export const addNode: Operation = {
  ...onNodes(({ spare }) => `add-node ${spare.node} --with-replicas`),
  risky: { grow: { kill: 'leader pause_minority', partition: 'third 4.2' } },
  others: { join: {} },
  members: ({ lab }) => lab.hosts,
  needsSpare: true,
  changesHosts: true,
};

/** Its `leave` and `forget` are the steps of `remove-node`. */
export const replaceNode: Operation = {
  ...onNodes(({ third, spare }) => `replace-node ${third.node} ${spare.node}`),
  risky: {
    grow: { kill: 'third 4.2', partition: 'leader pause_minority abort' },
    shrink: { kill: 'leader pause_minority', partition: 'asked 4.2' },
  },
  others: { join: {}, drain: {} },
  members: ({ asked, leader, spare }) => [asked, leader, spare],
  needsSpare: true,
  changesHosts: true,
};

async function loseData(host: LabHost): Promise<void> {
  await host.killBroker();
  await host.run(['find', '/var/lib/rabbitmq/mnesia', '-mindepth', '1', '-delete']);
}

/** The third node has come back without its data. */
export const repairNode: Operation = {
  ...onNodes(async ({ third, isMnesia }) => {
    await loseData(third);
    // Khepri's leader would break the first boot of a node that it can reach.
    if (!isMnesia) await third.run(['rm', '/var/lib/rabbitmq/.erlang.cookie']);
    await third.startBroker();
    return `repair-node ${third.node} --sync-cookie`;
  }),
  risky: {
    shrink: { kill: 'leader 4.2', partition: 'leader pause_minority' },
    forget: { kill: 'leader 4.3', partition: 'leader autoheal' },
    'set-aside': { kill: 'asked ignore', partition: 'third 4.3' },
    grow: { kill: 'third autoheal', partition: 'third 4.2' },
  },
};

/** Only one broker is left to fail, and nothing can be split. */
export const recoverSurvivor: Operation = {
  ...onNodes(async (scene) => {
    const { asked, leader, third } = scene;
    scene.witness = asked;
    // The survivor needs a moment to get the last confirmed messages.
    await sleep(2000);
    await Promise.all([leader, third].map(loseData));
    return `repair-node ${asked.node} --gone ${leader.node},${third.node} --allow-lost-majority`;
  }),
  risky: {},
  others: { 'stand-alone': { kill: 'asked 4.2' } },
  members: ({ asked }) => [asked],
  isQuiet: true,
  changesHosts: true,
};

export const stopNode: Operation = {
  ...onNodes(({ third }) => `stop-node ${third.node}`),
  isNoRun: true,
  risky: {},
  others: { stop: { kill: 'leader 4.3' } },
  afterwards: async (_, { text }) => assert.match(text, /would be unavailable without/),
  expectDone: async () => assert.fail('it stopped the second of three nodes'),
};

export const drainNode: Operation = {
  ...onNodes(({ third }) => `drain-node ${third.node}`),
  risky: {},
  others: { drain: { kill: 'leader 4.3' }, 'verify-drain': {} },
  afterwards: typesNext(/ revive/),
};

export const restartNode: Operation = {
  ...onNodes(({ third }) => `restart-node ${third.node}`),
  risky: {},
  others: { drain: {}, stop: { partition: 'leader pause_minority' }, start: {} },
};

export const rollingRestart: Operation = {
  ...onNodes(({ third }) => `rolling-restart --nodes ${third.node}`),
  risky: {},
  others: { drain: {}, stop: { 'cut-ssh': 'third autoheal' }, start: { kill: 'asked 4.3' }, 'await-catchup': {} },
};

const upgrade = (options: (scene: Scene) => string, hosts: (scene: Scene) => readonly LabHost[]) => ({
  ...onNodes(async (scene) => {
    const { patch1 } = await publishVersions({ ...scene.lab, hosts: scene.firstMembers });
    return `rolling-upgrade --to ${patch1} --skip-trial ${options(scene)}`;
  }),
  expectDone: async (scene: Scene) => {
    for (const host of hosts(scene)) assert.match(await installedOn(host), /ok installed .*\+patch1$/);
  },
  changesHosts: true as const,
});

export const rollingUpgrade: Operation = {
  ...upgrade(
    ({ third }) => `--nodes ${third.node}`,
    ({ third }) => [third],
  ),
  risky: {},
  others: { 'drain/end': { kill: 'leader ignore' }, install: { partition: 'third 4.3' } },
};

export const upgradeAllAtOnce: Operation = {
  ...upgrade(
    () => '--all-at-once',
    ({ firstMembers }) => firstMembers,
  ),
  risky: {},
  others: { stop: { kill: 'leader ignore' } },
};

export const coldBackup: Operation = {
  ...onNodes(({ file }) => `backup ${file} --cold`),
  risky: {},
  others: { download: { kill: 'leader autoheal abort' } },
  expectDone: async ({ file }) => assert(existsSync(join(file, 'manifest.json')), 'the backup has no manifest'),
};

/** No broker runs, so only a machine can fail. The messages exist only in the backup. */
export const restoreData: Operation = {
  ...onNodes(async (scene) => {
    await scene.terminal.succeed(`rabbitctl backup ${scene.file} --cold`);
    await scene.ask('DELETE', `queues/${scene.vhost}/orders/contents`);
    await scene.terminal.succeed('rabbitctl stop-cluster');
    return `restore ${scene.file} --data`;
  }),
  isNoRun: true,
  isQuiet: true,
  risky: {},
  others: { 'put-data/midway': { 'cut-ssh': 'third pause_minority' } },
  isMidway: async ({ asked }) => (await asked.run(['ls', '/var/lib/rabbitmq'])).stdout.includes('.before-'),
  afterwards: async (scene, first) => {
    const repeats = first.text.includes('Repeat the command');
    const said = repeats ? await scene.terminal.succeed(`rabbitctl restore ${scene.file} --data`) : first;
    await typesNext(/ start-cluster/)(scene, said);
  },
  changesHosts: true,
};

export const restoreDefinitions: Operation = {
  ...onNodes(async (scene) => {
    await scene.declare('restored', 'quorum');
    await scene.terminal.succeed(`rabbitctl backup ${scene.file}`);
    await scene.ask('DELETE', `queues/${scene.vhost}/restored`);
    scene.queues.delete('restored');
    return `restore ${scene.file} --definitions`;
  }),
  over: 'http',
  risky: {},
  others: { import: { kill: 'third pause_minority' } },
  expectDone: async (scene) => assert.equal(await scene.count('restored'), 0),
};

export const stopCluster: Operation = {
  ...onNodes(() => 'stop-cluster'),
  risky: {},
  others: { stop: { kill: 'asked ignore', partition: 'leader 4.2' } },
  stopsAll: true,
  afterwards: typesNext(/ start-cluster/),
};
