import { exportPluginsDir } from '../as-broker.ts';
import { masks } from '../masks.ts';
import { get, put, type Row, remove, segment, shell } from '../row.ts';

const root = segment('/');
const toolRow = (...argv: string[]): Row => ({ argv, tool: 'rabbitmq-streams', since: '3.9.0' });
const parts = ['0', '1', '2', 'a', 'b'];
const blank = [remove(`exchanges/${root}/orders`), ...parts.map((part) => remove(`queues/${root}/orders-${part}`))];
const exchange = get(`exchanges/${root}/orders`, 'user_who_performed_action');
/** The exchange, its bindings and its streams. */
const probes = [
  exchange,
  get(`exchanges/${root}/orders/bindings/source`),
  ...parts.map((part) => get(`queues/${root}/orders-${part}?columns=name,type,durable,arguments`)),
];
const made = { method: 'GET' as const, path: `queues/${root}/orders-0`, until: () => true };
const json = ['--formatter', 'json'];

const add = (...words: string[]): Row => toolRow('add_super_stream', 'orders', ...words);
/** Creates a super stream, over HTTP on versions that support it. */
const makes = (...words: string[]): Row => ({ ...add(...words), setup: blank, probes, asksTool: '4.1.1' });
/** HTTP checks permissions since 4.2.6, and rabbitctl then uses the node tool. */
const withoutPermission = (row: Row): readonly Row[] => [
  { ...row, until: '4.2.6', asksTool: '4.1.1' },
  { ...row, since: '4.2.6', asksTool: true },
];
const limits = ['--max-length-bytes', '20gb', '--stream-max-segment-size-bytes', '500mb', '--max-age', 'P1DT2H30M5S'];
/** The user who creates a virtual host over HTTP gets full permissions in it. */
const elsewhere = [remove(`vhosts/${segment('su/per é')}`), put(`vhosts/${segment('su/per é')}`)];
const given = ['--binding-keys', 'a, b,,'];

/** Uses a shell, because rabbitmqctl cannot add a super stream. */
const added = shell(
  1,
  `${exportPluginsDir}; runuser -u rabbitmq -- /usr/lib/rabbitmq/bin/rabbitmq-streams add_super_stream orders --partitions 3`,
);

/** Commands that rabbitmq_stream, rabbitmq_consistent_hash_exchange and other plugins add to the node tools. */
export const superStreamRows: readonly Row[] = [
  makes('--partitions', '3'),
  makes(),
  makes('-q'),
  makes(...json),
  makes('--formatter', 'erlang'),
  { ...add('--dry-run'), setup: blank, probes: [exchange] },
  { ...makes(...given), since: '3.12.10' },
  makes('--routing-keys', 'a,b'),
  makes('--partitions', '1', ...limits, '--leader-locator', 'balanced', '--initial-cluster-size', '1'),
  makes('--partitions', '1', '--max-length-bytes', '5MiB', '--max-age', '+PT1.5S', '--leader-locator', 'client-local'),
  ...['1000', '4611686018427387903'].map(
    (offset): Row => ({ ...makes('--partitions', '1', '--stream-initial-offset', offset), since: '4.4.0', code: 0 }),
  ),
  ...['-1', '4611686018427387904', 'x'].map(
    (offset): Row => ({ ...add('--stream-initial-offset', offset), since: '4.4.0', code: 64 }),
  ),
  {
    ...add('--stream-initial-offset', '7'),
    setup: blank,
    probes: [exchange],
    since: '4.3.0',
    until: '4.4.0',
    code: 64,
  },
  { ...makes('--binding-keys', ', '), since: '3.12.10', asksTool: true },
  {
    ...toolRow('add_super_stream', 'or/ders é', '-p', 'su/per é', '--partitions', '1'),
    ...{ setup: elsewhere, asksTool: '4.1.1' },
    probes: [get(`queues/${segment('su/per é')}?columns=name,arguments`)],
  },
  // No user may write there, but the node tool checks no permissions.
  ...withoutPermission({
    ...add('-p', 'su/per é'),
    name: 'add_super_stream where the user has no permissions',
    setup: [...elsewhere, remove(`permissions/${segment('su/per é')}/ops`)],
  }),
  // Before 4.0 the tool's stack trace lists its options, and rabbitctl adds --plugins-dir.
  ...withoutPermission({ ...add('-p', 'nowhere'), since: '4.0.0' }),
  { ...add('--partitions', '3'), name: 'add_super_stream that is there', setup: [made], asksTool: '4.1.1' },
  { ...add(...json), name: 'add_super_stream that is there, as JSON', setup: [made], asksTool: '4.1.1' },
  {
    ...add('--partitions', '2'),
    ...{ name: 'add_super_stream where a queue has its name', probes: [exchange], asksTool: '4.1.1' },
    setup: [...blank, put(`queues/${root}/orders-1`, { durable: true })],
  },
  { ...makes('--partitions', '1001'), name: 'add_super_stream of too many partitions', since: '4.3.4' },
  add('--binding-keys', 'a', '--routing-keys', 'b'),
  add('--partitions', '0'),
  add('--partitions', '2', '--binding-keys', 'a,b'),
  add('--max-age', 'stone'),
  toolRow('add_super_stream'),
  {
    ...toolRow('delete_super_stream', 'orders'),
    setup: [...blank, added],
    probes,
    code: 0,
  },
  { ...toolRow('delete_super_stream', 'nobody'), mask: masks.refusalLog },
  { ...toolRow('delete_super_stream', 'nobody', '--formatter', 'json'), mask: masks.refusalLog },
  toolRow('reset_offset', '--stream', 'nobody', '--reference', 'nobody'),
  toolRow('activate_stream_consumer', '--stream', 'nobody', '--reference', 'nobody'),
  {
    argv: ['consistent_hash_exchange_ring_state', 'hash'],
    tool: 'rabbitmq-diagnostics',
    setup: [put(`exchanges/${root}/hash`, { type: 'x-consistent-hash' })],
  },
  { argv: ['consistent_hash_exchange_ring_state', 'nobody'], tool: 'rabbitmq-diagnostics' },
];
