import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { until } from '../../lab/until.ts';
import type { Operation } from './operation.ts';
import type { Scene } from './scene.ts';
import { adviceIn } from './terminal.ts';

const hasShovel = async (scene: Scene) => (await scene.names('parameters/shovel')).length > 0;
const hasShrunk = async (scene: Scene) => (await scene.count('orders')) < scene.backlog * 0.9;
const expectQuorum = async (scene: Scene) => assert.equal((await scene.queue('orders'))?.type, 'quorum');

const change = (type: 'classic' | 'quorum'): Omit<Operation, 'risky'> => ({
  over: 'http',
  prepare: async (scene) => {
    await scene.declare('orders', type);
    // With a longer log, an old replica wins an election against those of the new queue.
    await scene.clients.through(scene.leader, async (channel) => {
      for (let sent = 0; sent < 2000; sent++) channel.sendToQueue('orders', Buffer.from('-1'));
      await channel.waitForConfirms();
      await channel.purgeQueue('orders');
    });
    await scene.fillOrders(type);
    return `change-queue orders -p ${scene.vhost} --set x-max-length=50000`;
  },
  isMidway: hasShovel,
  isUntouched: async (scene) => {
    const queue = await scene.queue('orders');
    return queue !== undefined && !('x-max-length' in queue.arguments);
  },
  expectDone: async (scene) => assert.equal((await scene.queue('orders'))?.arguments['x-max-length'], 50_000),
});

export const changeQuorum: Operation = {
  ...change('quorum'),
  risky: {
    'move-out/midway': { kill: 'asked 4.2', partition: 'leader 4.3' },
    replace: { kill: ['third 4.2', 'asked 4.3 abort'], partition: 'third 4.3' },
    'replace/deletion': {
      kill: ['third 4.2', 'leader 4.2 abort'],
      partition: ['third pause_minority', 'third 4.3 abort'],
      cut: 'asked 4.2',
    },
    'move-in/midway': { kill: 'asked 4.3', partition: 'asked 4.2', alarm: 'leader 4.2' },
    'clean-up': { kill: 'leader ignore', partition: 'third 4.2' },
  },
  others: { 'lock-out': {}, 'move-out': { alarm: 'third 4.2 abort' }, 'replace/declaration': {}, 'let-in': {} },
};

export const changeClassic: Operation = {
  ...change('classic'),
  risky: {
    'move-out/midway': { kill: 'leader 4.3', partition: 'leader autoheal' },
    'replace/deletion': { kill: 'leader 4.2', partition: 'leader 4.3' },
    'move-in/midway': { kill: 'asked pause_minority abort', partition: 'third 4.2' },
  },
  others: { 'lock-out': {}, 'replace/declaration': {}, 'let-in': {}, 'clean-up': {} },
};

export const migrateInPlace: Operation = {
  over: 'http',
  risky: {
    'move-out/midway': { kill: 'asked ignore', partition: 'leader pause_minority', alarm: 'third ignore' },
    replace: { kill: 'third 4.2', partition: ['third autoheal', 'asked ignore'] },
    'move-in/midway': { kill: 'asked autoheal', partition: 'third ignore' },
    'clean-up': { kill: 'leader pause_minority', partition: 'third autoheal' },
  },
  others: { 'lock-out': {}, 'replace/deletion': { alarm: 'asked 4.2' }, 'replace/declaration': {}, 'let-in': {} },
  prepare: (scene) => scene.fillOrders('classic').then(() => `migrate-queues run -p ${scene.vhost}`),
  isMidway: hasShovel,
  isUntouched: async (scene) => (await scene.queue('orders'))?.type === 'classic',
  expectDone: expectQuorum,
};

const newVhost = ({ vhost }: Scene) => `${vhost}-new`;

export const migrateInto: Operation = {
  over: 'http',
  risky: { federate: { kill: 'leader ignore abort', partition: 'third 4.3' } },
  others: { copy: {}, 'let-in': {} },
  prepare: async (scene) => `${await migrateInPlace.prepare(scene)} --into ${newVhost(scene)}`,
  afterwards: async (scene, { code, lastWords }) => {
    if (code !== 0) return;
    scene.clients.vhost = newVhost(scene);
    await scene.terminal.succeed(adviceIn(lastWords, / finish/) ?? assert.fail('it does not say how to finish'));
  },
  expectDone: expectQuorum,
};

export const migrateFinish: Operation = {
  over: 'http',
  risky: {
    'move-out/midway': { kill: 'leader autoheal', partition: 'asked pause_minority' },
    'clean-up': { kill: 'asked 4.3', partition: 'leader ignore' },
  },
  others: { 'lock-out': {} },
  prepare: async (scene) => {
    const line = `rabbitctl ${await migrateInto.prepare(scene)}`;
    await until('the new virtual host', () => scene.terminal.succeed(line), { seconds: 60, every: 2000 });
    scene.clients.vhost = newVhost(scene);
    scene.queues.set('orders', 'quorum');
    return `migrate-queues finish -p ${scene.vhost}`;
  },
  isMidway: hasShovel,
  expectDone: expectQuorum,
};

const expectMoved: Operation['expectDone'] = async ({ backlog }, { lastWords }, found) => {
  const arrived = new Set(found.get('target')?.filter((number) => number < backlog)).size;
  const exact = /^Done: (\d+) messages? moved/.exec(lastWords)?.[1];
  assert(arrived >= Number(exact ?? 0), `only ${arrived} of its ${exact} messages are in the target`);
  const admitsRest = /more messages? than expected\. Clients|could no longer be taken/.test(lastWords);
  assert(arrived === backlog || admitsRest, `it is silent on ${backlog - arrived} messages that did not move`);
};

export const moveTo: Operation = {
  over: 'http',
  isQuiet: true,
  risky: {
    'move/midway': {
      kill: ['asked 4.2', 'third 4.3 abort'],
      partition: ['leader 4.3', 'third autoheal'],
      alarm: 'asked pause_minority',
    },
  },
  others: { move: {}, 'clean-up': {} },
  prepare: async (scene) => {
    // The plan refuses a move from a quorum queue to a mirrored one.
    await scene.fillOrders(scene.isMnesia ? 'classic' : 'quorum', { persistent: true });
    await scene.declare('target', 'classic', scene.third);
    return `move-messages orders --to target -p ${scene.vhost}`;
  },
  isMidway: hasShrunk,
  expectDone: expectMoved,
};

export const moveToOrigin: Operation = {
  over: 'amqp',
  isQuiet: true,
  risky: { 'move/midway': { kill: 'asked 4.3', partition: 'leader ignore' } },
  prepare: async (scene) => {
    await scene.declare('orders', 'quorum');
    await scene.declare('target', 'quorum', scene.third);
    const policy = `policies/${scene.vhost}/expire`;
    const definition = { 'dead-letter-exchange': 'amq.direct', 'dead-letter-routing-key': 'orders' };
    await scene.ask('PUT', policy, { pattern: '^target$', definition });
    await scene.clients.through(scene.third, async (channel) => {
      await scene.clients.publish(channel, 'target', scene.backlog);
      await channel.prefetch(500);
      await channel.consume('target', (message) => message && channel.reject(message, false));
      await until('the dead letters', async () => (await scene.count('orders')) === scene.backlog);
    });
    return `move-messages orders --to-origin -p ${scene.vhost}`;
  },
  isMidway: async (scene) => (await scene.count('target')) > 0,
  expectDone: expectMoved,
};

const numbersIn = (file: string): readonly number[] =>
  (readFileSync(file, 'utf8').match(/.+/g) ?? []).map((line) => Number(JSON.parse(line).payload));

export const dump: Operation = {
  over: 'amqp',
  isNoRun: true,
  isQuiet: true,
  risky: { 'move/midway': { kill: 'asked autoheal', partition: 'leader 4.2' } },
  prepare: async (scene) => {
    await scene.fillOrders('quorum');
    return `dump-messages orders -p ${scene.vhost} --remove --file ${scene.file}`;
  },
  isMidway: hasShrunk,
  // A dump that fails before its first message leaves no file.
  elsewhere: async ({ file }) => (existsSync(file) ? numbersIn(file) : []),
  expectDone: async ({ file, backlog }) => assert.equal(new Set(numbersIn(file)).size, backlog),
};

export const load: Operation = {
  over: 'amqp',
  isNoRun: true,
  isQuiet: true,
  risky: { 'move/midway': { kill: 'asked 4.2', partition: 'asked pause_minority' } },
  prepare: async (scene) => {
    await scene.terminal.succeed(`rabbitctl ${await dump.prepare(scene)}`);
    return `load-messages ${scene.file} -p ${scene.vhost} --to orders`;
  },
  isMidway: async (scene) => (await scene.count('orders')) > 0,
  afterwards: async ({ terminal }, { code, text }) => {
    if (code === 0) return;
    await terminal.succeed(adviceIn(text, / load-messages/) ?? assert.fail('it does not say how to go on'));
    const cleanUp = adviceIn(text, / delete/);
    if (cleanUp !== undefined) await terminal.succeed(cleanUp);
  },
  expectDone: async ({ backlog }, _, found) => assert((found.get('orders')?.length ?? 0) >= backlog),
};

const shardsOf = async (scene: Scene) =>
  (await scene.names(`queues/${scene.vhost}?disable_stats=true`)).filter((name) => name.startsWith('jobs'));

export const declareShards: Operation = {
  over: 'http',
  risky: {},
  others: { 'declare-shards/declaration': { kill: 'third 4.3 abort' }, 'bind-shards': {} },
  prepare: (scene) => scene.fillOrders('quorum').then(() => `declare-sharded-queue jobs --shards 3 -p ${scene.vhost}`),
  expectDone: async (scene) => assert.equal((await shardsOf(scene)).length, 3),
};

export const deleteShards: Operation = {
  over: 'http',
  risky: {
    'delete-exchange': { kill: 'asked pause_minority', partition: 'third autoheal' },
    'delete-shards/deletion': { kill: 'third 4.2', partition: ['leader 4.3', 'third ignore abort', 'third 4.3 abort'] },
  },
  prepare: async (scene) => {
    await scene.terminal.succeed(`rabbitctl ${await declareShards.prepare(scene)}`);
    return `delete-sharded-queue jobs -p ${scene.vhost}`;
  },
  expectDone: async (scene) => {
    assert.deepEqual(await shardsOf(scene), []);
    assert(!(await scene.names(`exchanges/${scene.vhost}`)).includes('jobs'), 'the exchange exists');
  },
};
