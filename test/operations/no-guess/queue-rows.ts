import type { Queue } from '../../../src/api/queues.ts';
import { CliError, Unavailable } from '../../../src/errors.ts';
import { deleteShards } from '../../../src/operations/sharded-queue/topology.ts';
import type { Engine } from '../../../src/runs/engine/engine.ts';
import { bufferOf, removeBuffers } from '../../../src/runs/migration/buffers.ts';
import { removeHolding } from '../../../src/runs/migration/holding.ts';
import type { MigrationRun } from '../../../src/runs/migration/migration-run.ts';
import { temporaryName } from '../../../src/runs/migration/plan/record.ts';
import { replaceQueues } from '../../../src/runs/migration/replace.ts';
import { ReplacingBroker } from '../../runs/migration/migration-broker.ts';
import { lockedOut } from '../../runs/migration/migration-scene.ts';
import { mq1, mq2, type Row, row } from './table.ts';

/** The queue that a step deletes, as its broker lists it. */
interface Doomed extends ReturnType<typeof lockedOut> {
  readonly queue: { -readonly [Key in keyof Queue]: Queue[Key] };
  readonly deletions: string[];
}

/** These steps keep nothing from an earlier attempt, so a resume is the same call. */
function queueRow(
  step: string,
  queue: Queue,
  open: () => ReturnType<typeof lockedOut>,
  perform: (run: MigrationRun) => Promise<void>,
  cells: Pick<Row<Doomed>, 'resumed'>,
) {
  return row<Doomed>({
    step,
    open: () => {
      const scene: Doomed = { ...open(), queue: { state: 'running', messages: 0, ...queue }, deletions: [] };
      const { api } = scene.run.cluster;
      const { request } = api;
      const others = scene.answers['queues/shop'] as (() => Queue[]) | undefined;
      scene.answers['queues/shop'] = () => {
        const listed = others?.() ?? [queue];
        return listed.map((one) => (one.name === queue.name && scene.deletions.length === 0 ? scene.queue : one));
      };
      api.request = ((method, path, options) => {
        if (`${method} ${path}` === `DELETE queues/shop/${queue.name}`) scene.deletions.push(path);
        return request(method, path, options);
      }) as typeof request;
      return scene;
    },
    act: async ({ run }, change) => {
      change();
      try {
        await perform(run);
        return '';
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return error.message;
      }
    },
    isTaken: ({ deletions }) => deletions.length > 0,
    versions: [
      [
        'mq2 is newer',
        ({ answers }) => {
          const member = (name: string, version: string) => ({
            name,
            running: true,
            applications: [{ name: 'rabbit', version }],
          });
          answers.nodes = [member(mq1, '3.10.8'), member(mq2, '3.11.28')];
        },
        { takenBecause: 'the queue itself has reported that it is empty' },
      ],
    ],
    silent: [
      [
        "the queue's node is down",
        ({ queue }) => Object.assign(queue, { state: 'down', messages: undefined }),
        /does not answer|no longer known to be empty/,
      ],
    ],
    unread: [
      [
        'the list of queues',
        ({ answers }) => {
          answers['queues/shop'] = () => Promise.reject(new Unavailable('HTTP 503'));
        },
        /HTTP 503/,
      ],
    ],
    ...cells,
  });
}

const gainsMessage = ({ queue }: Doomed) => Object.assign(queue, { messages: 1 });

const shard = { name: 'q.shard-1', type: 'quorum' };
const shardEngine = ({ engine }: MigrationRun) =>
  ({ ...engine, plan: { sharded: { vhost: 'shop', name: 'q', shards: [shard] } } }) as unknown as Engine;

function withShard() {
  const scene = lockedOut({});
  scene.answers[`POST queues/shop/${shard.name}/get`] = () => [];
  const tool = () => Promise.reject(new Unavailable('no SSH'));
  Object.assign(scene.run.cluster, { answering: async () => ({ name: 'rabbit@mq1', tool }) });
  return scene;
}

function withQuorumSource() {
  const broker = new ReplacingBroker();
  const { run, answers } = broker.scene;
  broker.queues.set('orders', { messages: 0, type: 'quorum', arguments: {} });
  const types = { from: 'quorum', to: 'classic' };
  const queues = run.record.queues.map((one) => (one.name === 'orders' ? { ...one, types, arguments: {} } : one));
  run.record = { ...run.record, queues };
  answers['POST queues/shop/orders/get'] = () => [];
  return broker.scene;
}

export const queueRows = [
  queueRow(
    'delete-sharded-queue deletes a shard',
    shard,
    withShard,
    (run) => deleteShards(shardEngine(run), () => false),
    {
      resumed: [
        ['it has a message', gainsMessage, /no longer known to be empty/],
        [
          'it has a message that its count lacks',
          ({ answers }) => Object.assign(answers, { [`POST queues/shop/${shard.name}/get`]: () => [{}] }),
          /no longer known to be empty/,
        ],
      ],
    },
  ),
  queueRow(
    'migrate-queues deletes a classic queue',
    { name: 'orders', type: 'classic', arguments: {} },
    () => new ReplacingBroker().scene,
    replaceQueues,
    { resumed: [['it keeps getting messages', gainsMessage, /orders/]] },
  ),
  queueRow(
    'change-queue deletes a quorum queue',
    { name: 'orders', type: 'quorum', arguments: {} },
    withQuorumSource,
    replaceQueues,
    {
      resumed: [
        ['it keeps getting messages', gainsMessage, /orders/],
        [
          'it has a message that its count lacks',
          (scene) => {
            scene.answers['POST queues/shop/orders/get'] = () => [gainsMessage(scene)];
          },
          /orders/,
        ],
      ],
    },
  ),
  queueRow(
    'migrate-queues deletes a holding queue',
    { name: temporaryName('orders', 'holding'), type: 'classic' },
    () => lockedOut({}),
    removeHolding,
    { resumed: [['it has a message', gainsMessage, /holding has 1 message/]] },
  ),
  queueRow(
    'migrate-queues finish deletes a buffer',
    { name: bufferOf('orders'), type: 'quorum' },
    () => lockedOut({}, { buffered: ['orders'] }),
    (run) => removeBuffers(run, 'shop'),
    { resumed: [['it has a message', gainsMessage, /were not deleted, because queue .* has 1 message/]] },
  ),
];
