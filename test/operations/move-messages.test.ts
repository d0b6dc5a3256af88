import { setImmediate } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { toStored } from '../../src/checks/preflight/verdict.ts';
import { Unavailable } from '../../src/errors.ts';
import { moveMessages } from '../../src/operations/move-messages/procedure.ts';
import { killMoveAtEveryRequest } from './move-kills.ts';
import { MoveScene } from './move-scene.ts';

async function planned(change: (scene: MoveScene) => unknown = () => {}, limit?: number) {
  const scene = new MoveScene();
  change(scene);
  const { plan, verdicts } = await scene.plan({ limit });
  return { scene, plan, verdicts: verdicts.map(toStored), run: () => moveMessages.run(scene.engine(plan)) };
}

describe('the plan', () => {
  const quorum = (args: object) => ({ type: 'quorum', arguments: args });
  const bytes = (overflow: string) => ({ arguments: { 'x-max-length-bytes': 5000, 'x-overflow': overflow } });
  it.each<[string, object, object, string]>([
    ['an auto-delete source', { auto_delete: true }, {}, 'would delete it with its messages'],
    [
      'a single active consumer',
      { arguments: { 'x-single-active-consumer': true }, consumers: 1 },
      {},
      'Stop its consumers',
    ],
    ['a stream', { type: 'stream' }, {}, 'has the type stream'],
    ['an exclusive target', {}, { exclusive: true }, 'is exclusive'],
    ['a transient target', {}, { durable: false }, 'is not durable'],
    ['a stopped target that reports 0 messages', {}, { state: 'stopped' }, 'queue orders does not answer'],
    ['a delivery limit of 1', quorum({ 'x-delivery-limit': 1 }), {}, 'has a delivery limit of 1'],
    [
      'a short target',
      {},
      { messages: 3, arguments: { 'x-max-length': 10 } },
      '-p shop --to orders --limit 7 run dead',
    ],
    ['a limit in bytes without statistics', { message_bytes: undefined }, bytes('drop-head'), 'do not show the size'],
    ['a head that may be too large', {}, bytes('drop-head'), 'have up to 25000'],
  ])('blocks %s', async (_, source, target, message) => {
    const change = ({ dead, orders }: MoveScene) => [Object.assign(dead, source), Object.assign(orders, target)];
    const { verdicts } = await planned(change, 100);
    expect(verdicts.filter(({ level }) => level === 'blocker')).toMatchObject([
      { message: expect.stringContaining(message) },
    ]);
  });

  it.each([
    ['4.2.5', { 'x-message-ttl': 5000 }, 'warning', 'no consumer takes within 5'],
    ['4.2.5', { 'x-expires': 5000 }, 'warning', 'is deleted with its messages'],
    ['3.13.7', { 'x-message-ttl': 5000, 'x-dead-letter-exchange': '' }, 'blocker', 'drops those that would return'],
  ])('on %s, names what a target with %o can delete', async (version, args, level, message) => {
    const { verdicts } = await planned(
      (scene) => Object.assign(scene, { version }) && Object.assign(scene.orders, { arguments: args }),
    );
    expect(verdicts.filter(({ check }) => check === 'expiry')).toMatchObject([
      { level, message: expect.stringContaining(message) },
    ]);
  });

  it.each([
    ['4.2.5', 1],
    ['4.3.6', 0],
  ])('on %s, has %i warning if only the node of a classic target can run the shovels', async (version, warnings) => {
    const { verdicts } = await planned((scene) => {
      [scene.version, scene.dead.type, scene.orders.node] = [version, 'quorum', 'rabbit@mq1'];
      scene.answers.nodes = [...(scene.answers.nodes as object[]), { name: 'rabbit@mq2', running: false }];
    }, 100);
    expect(verdicts.filter(({ message }) => message.includes('on the node of queue orders'))).toHaveLength(warnings);
  });

  it.each([
    [0, []],
    [2, ['blocker']],
    [undefined, ['warning']],
  ])('judges a source with %s messages on their last delivery', async (spent, levels) => {
    const { verdicts } = await planned(
      (scene) => Object.assign(scene, { spent }) && Object.assign(scene.dead, { type: 'quorum' }),
      100,
    );
    const found = verdicts.filter(({ message }) => message.includes('each batch also counts'));
    expect(found.map(({ level }) => level)).toEqual(levels);
  });

  it('blocks while AMQP 1.0 clients are connected', async () => {
    const { verdicts } = await planned(({ answers }) =>
      Object.assign(answers, { connections: [{ vhost: 'shop', protocol: 'AMQP 1-0' }] }),
    );
    expect(verdicts.filter(({ check }) => check === 'protocols')).toMatchObject([{ level: 'blocker' }]);
  });

  it('blocks without permissions, without the plugin, and a classic target in a cluster before 3.12', async () => {
    const blockers = async (change: (scene: MoveScene) => unknown) =>
      (await planned(change)).verdicts.filter(({ level }) => level === 'blocker').map(({ check }) => check);
    const node = { name: 'rabbit@mq1', running: true, enabled_plugins: ['rabbitmq_management'] };
    expect(await blockers(({ answers }) => (answers['vhosts/shop/permissions'] = []))).toEqual(['permissions']);
    expect(await blockers(({ answers }) => (answers.nodes = [node]))).toEqual(['plugins']);
    const old = (scene: MoveScene) => {
      scene.version = '3.10.8';
      scene.answers.nodes = [0, 1].map(() => ({ ...node, enabled_plugins: ['rabbitmq_shovel'] }));
    };
    expect(await blockers(old)).toEqual(['queues']);
  });
});

describe('a run', () => {
  it('moves exactly its limit, whichever request it is killed at', killMoveAtEveryRequest);

  it.each([
    ['dead', 3, 'dead has 3 more messages than expected. Clients may have published'],
    ['orders', 1, 'orders has 1 more message than expected. Other clients may have published'],
    ['orders', -3, 'orders has 3 fewer messages than expected. Consumers, a message TTL'],
  ] as const)('says so if clients change %s by %i messages', async (queue, change, line) => {
    const { scene, run } = await planned(() => {}, 100);
    scene.shovel = (count) => {
      const ended = scene.transfer(count);
      scene[queue].messages += change;
      return ended;
    };
    expect((await run())?.hint).toContain(line);
  });

  it('asks for its two queues by name', async () => {
    const { scene, run } = await planned();
    const requests: string[] = [];
    scene.beforeRequest = (request) => requests.push(request);
    await run();
    expect(new Set(requests.filter((one) => one.includes('queues/')))).toEqual(
      new Set(['GET queues/shop/dead', 'GET queues/shop/orders']),
    );
  });

  it('does not count a batch that a full target refused', async () => {
    const { scene, run } = await planned(({ orders }) => (orders.arguments = { 'x-max-length': 3000 }));
    scene.shovel = () => {
      scene.transfer(400);
      scene.orders.messages = 3000;
      return true;
    };
    await expect(run()).rejects.toThrow('queue orders is full');
    expect(scene.batches).toEqual([1000]);
    [scene.orders.messages, scene.shovel] = [0, (count) => scene.transfer(count)];
    expect(await run()).toMatchObject({ message: 'about 2500 messages moved from dead to orders' });
    expect(scene.dead.messages).toBe(0);
  });

  it('does not count a batch that ended while the target was down, also after a pause', async () => {
    const { scene, run } = await planned();
    scene.shovel = () => Boolean(Object.assign(scene.orders, { state: 'down' }));
    await expect(run()).rejects.toThrow('queue orders does not answer');
    [scene.orders.state, scene.shovel] = ['running', (count) => scene.transfer(count)];
    expect((await run())?.moved).toEqual({ messages: 2500, exact: true });
    expect(scene.orders.messages).toBe(2500);
  });

  it('sends at most five batches to a limited quorum queue whose count is old', async () => {
    const { scene, run } = await planned(({ dead, orders }) => {
      dead.messages = 50_000;
      Object.assign(orders, { type: 'quorum', arguments: { 'x-max-length': 60_000, 'x-overflow': 'reject-publish' } });
    });
    scene.shovel = () => true;
    scene.beforeRequest = () => {
      if (scene.now > 5000) scene.orders.messages = 60_000;
    };
    await expect(run()).rejects.toThrow('queue orders is full');
    expect(scene.batches).toHaveLength(5);
    [scene.orders.messages, scene.shovel, scene.beforeRequest] = [0, (count) => scene.transfer(count), () => {}];
    await run();
    expect(scene.dead.messages).toBe(0);
  });

  it('gives up if the target is full after every batch and the source stays long', async () => {
    const { scene, run } = await planned(({ orders }) => (orders.arguments = { 'x-max-length': 3000 }));
    scene.shovel = () => Boolean(Object.assign(scene.orders, { messages: 3000 }));
    scene.beforeRequest = (request) => request.includes('alarms') && Object.assign(scene.orders, { messages: 0 });
    await expect(run()).rejects.toThrow('queue dead does not become shorter');
    expect(scene.batches).toHaveLength(5);
  });

  it('stops a waiting shovel as soon as its target is down', async () => {
    const { scene, run } = await planned();
    scene.shovel = () => {
      scene.orders.state = 'down';
      return false;
    };
    let stoppedAt = Number.POSITIVE_INFINITY;
    scene.beforeRequest = (request) => {
      if (request.startsWith('DELETE parameters/')) stoppedAt = Math.min(stoppedAt, scene.now);
    };
    await expect(run()).rejects.toThrow('queue orders does not answer');
    expect(stoppedAt).toBeLessThan(10_000);
  });

  it('does not believe the 0 of a quorum queue whose node has just started', async () => {
    const { scene, run } = await planned(({ dead }) => (dead.type = 'quorum'), 2500);
    scene.beforeRequest = (request) => {
      if (!request.startsWith('GET queues/shop') || scene.batches.length !== 1) return;
      if (scene.now < 3000) throw new Unavailable('no node answers');
      scene.dead.messages = scene.now < 8000 ? 0 : 1500;
    };
    expect((await run())?.moved).toEqual({ messages: 2500, exact: true });
  });

  it('deletes a shovel that hangs, and pauses', async () => {
    const { scene, run } = await planned();
    scene.shovel = () => false;
    await expect(run()).rejects.toThrow('a batch has not left queue dead in 60 s');
    expect(scene.temporary).toEqual([]);
  });

  it('ends when another consumer has emptied the source, and calls the count an estimate', async () => {
    const { scene, run } = await planned();
    scene.shovel = () => {
      [scene.dead.messages, scene.orders.messages] = [0, 300];
      return false;
    };
    expect((await run())?.moved?.exact).toBe(false);
    expect([scene.batches, scene.temporary]).toEqual([[1000], []]);
  });

  it.each([true, false])('leaves no shovel after Ctrl-C (its batch completes: %s)', async (completes) => {
    const { scene, plan, run } = await planned();
    const [{ shovel }, stop] = [scene, new AbortController()];
    scene.shovel = (count) => {
      stop.abort();
      return completes && shovel(count);
    };
    await expect(moveMessages.run({ ...scene.engine(plan), signal: stop.signal })).rejects.toThrow('interrupted');
    expect(scene.temporary).toEqual([]);
    scene.shovel = shovel;
    await run();
    expect(scene.orders.messages).toBe(2500);
  });

  it('pauses if the target vanishes, and can then be aborted', async () => {
    const { scene, plan, run } = await planned();
    scene.shovel = () => !scene.queues.pop();
    await expect(run()).rejects.toThrow('queue orders no longer exists');
    const { message } = await (await moveMessages.planAbort(scene.engine(plan))).go();
    expect(message).toBe('0 of 2500 messages moved from dead to orders, and up to 1000 more in the last batch');
    expect(scene.temporary).toEqual([]);
  });
});

it.each([
  ['3.13.7', 'may be running in another partition. When', 1],
  ['4.3.6', '2500 messages moved', 3],
])(
  'on %s, a member that goes silent in the first batch gives "%s" after %i batches',
  async (version, words, batches) => {
    const { scene, run } = await planned((one) => Object.assign(one, { version }));
    scene.shovel = (count) => {
      scene.answers.nodes = [
        { name: 'rabbit@mq1', running: true },
        { name: 'rabbit@mq2', running: false },
      ];
      return scene.transfer(count);
    };
    expect((await run().catch((error) => error)).message).toContain(words);
    expect(scene.batches).toHaveLength(batches);
  },
);

it.each([
  [{ 'max-length': 9000 }, '2500 messages moved'],
  [{ 'ha-mode': 'all' }, 'may be running in another partition. When'],
])('with the policy %j, a member that the plan already lacked gives "%s"', async (definition, words) => {
  const { run } = await planned((scene) => {
    scene.version = '3.13.7';
    Object.assign(scene.cluster, { answering: async () => ({ name: 'rabbit@mq1' }) });
    scene.answers.nodes = [
      { name: 'rabbit@mq1', running: true },
      { name: 'rabbit@mq2', running: false },
    ];
    scene.answers['policies/shop'] = [{ name: 'all', pattern: '.', definition }];
  });
  expect((await run().catch((error) => error)).message).toContain(words);
});

it.each([
  ['quorum', '^orders$', 'blocker'],
  ['classic', '^orders$', 'warning'],
  ['classic', '.', undefined],
])('a %s source with mirrors for %s gives the verdict %s', async (type, pattern, level) => {
  const { verdicts } = await planned((scene) => {
    [scene.version, scene.dead.type] = ['3.13.7', type];
    scene.answers['policies/shop'] = [{ name: 'all', pattern, definition: { 'ha-mode': 'all' } }];
  });
  expect(verdicts.find(({ check }) => check === 'mirrors')?.level).toBe(level);
});

it('the plan and the run of a move send their independent reads side by side', async () => {
  const scene = new MoveScene();
  scene.dead.messages = 201;
  const { api } = scene.cluster;
  const { request } = api;
  // Requests that are open together get their answers together, so each round is one round trip.
  let [rounds, round]: [number, Promise<unknown> | undefined] = [0, undefined];
  api.request = async (...call) => {
    round ??= setImmediate().then(() => ([rounds, round] = [rounds + 1, undefined]));
    await round;
    return request(...call);
  };
  const { plan } = await scene.plan();
  const planned = rounds;
  await moveMessages.run(scene.engine(plan));
  expect(scene.orders.messages).toBe(201);
  expect(planned).toBeLessThanOrEqual(5);
  expect(rounds - planned).toBeLessThanOrEqual(19);
});
