import { awkward } from '../fixture-definitions.ts';
import { ctl, get, type HttpStep, put, type Row, remove, type Step, segment } from '../row.ts';

const queue = (name: string, vhost = '/'): string => `queues/${segment(vhost)}/${segment(name)}`;
const declared = (name: string, type = 'classic'): readonly Step[] => [
  remove(queue(name)),
  put(queue(name), { durable: true, arguments: { 'x-queue-type': type } }),
];
const message = (name: string): HttpStep => ({
  method: 'POST',
  path: 'exchanges/%2F/amq.default/publish',
  body: { properties: {}, routing_key: name, payload: 'text', payload_encoding: 'string' },
});
/** Only classic queues report their totals immediately. */
const left = [get('queues/%2F?disable_stats=true&enable_queue_totals=true&columns=name,messages')];
const names = [get('queues/%2F?disable_stats=true&columns=name')];

const full = {
  setup: [remove(queue('quorum')), ...declared('full'), message('full'), message('full')],
  probes: left,
};
const empty = { setup: declared('empty'), probes: left };
const quorum = { setup: [...declared('quorum', 'quorum'), message('quorum')], probes: names };
const stream = { setup: [...declared('stream', 'stream'), message('stream')], probes: names, since: '3.9.0' };
const oddName = awkward.names.join(' ');
const odd = { setup: declared(oddName), probes: left };

const forceDelete: Step = { ...ctl('delete_queue', 'kept', '--force'), mayFail: true };
/** An internal queue, like those that plugins create. */
const kept = {
  setup: [
    forceDelete,
    put(queue('kept'), { durable: true }),
    ctl('eval', 'rabbit_db_queue:update(rabbit_misc:r(<<"/">>, queue, <<"kept">>), fun amqqueue:make_internal/1), ok.'),
  ],
  probes: names,
  since: '4.1.0',
};

/** Consumes with a client inside the node, which outlives the call. */
const consume = ctl(
  'eval',
  `{ok, Address} = amqp_uri:parse("amqp://guest:guest@127.0.0.1:5672/%2f"),
   {ok, Connection} = amqp_connection:start(Address),
   {ok, Channel} = amqp_connection:open_channel(Connection),
   Consumer = spawn(fun() -> timer:sleep(60000) end),
   amqp_channel:subscribe(Channel, {'basic.consume', 0, <<"used">>, <<>>, false, true, false, false, []}, Consumer), ok.`,
);
const closeConnections = ctl(
  'eval',
  '[rabbit_networking:close_connection(Client, "over") || Client <- rabbit_networking:local_connections()], ok.',
);
const used = { setup: [...declared('used'), consume], probes: [...names, closeConnections] };

const purge: readonly Row[] = [
  { argv: ['purge_queue', 'full'], ...full },
  { argv: ['purge_queue', 'full', '-q'], ...full },
  { argv: ['purge_queue', 'full', '--formatter', 'json'], ...full },
  { argv: ['purge_queue', 'full', '--dry-run'], ...full },
  { argv: ['purge_queue', 'quorum'], ...quorum },
  { argv: ['purge_queue', 'stream'], ...stream, code: 69 },
  { argv: ['purge_queue', 'stream', '--formatter', 'json'], ...stream, code: 69 },
  { argv: ['purge_queue', oddName], ...odd },
  { argv: ['purge_queue', 'nothing'] },
  { argv: ['purge_queue', 'nothing', '--formatter', 'json'] },
  { argv: ['purge_queue', 'nothing', '-p', 'no such vhost'] },
  { argv: ['purge_queue', 'nothing', '-p', 'no such vhost', '--formatter', 'json'] },
  { argv: ['purge_queue', ''], name: 'rabbitmqctl purge_queue without a name' },
  { argv: ['purge_queue'] },
  { argv: ['purge_queue', 'one', 'two'] },
];

const erase: readonly Row[] = [
  { argv: ['delete_queue', 'full'], ...full },
  { argv: ['delete_queue', 'full', '-q'], ...full },
  { argv: ['delete_queue', 'full', '-s'], ...full },
  { argv: ['delete_queue', 'full', '--formatter', 'json'], ...full },
  { argv: ['delete_queue', 'full', '--dry-run'], ...full },
  { argv: ['delete_queue', 'full', '--if-unused'], ...full },
  { argv: ['delete_queue', 'full', '-e'], ...full },
  { argv: ['delete_queue', 'full', '-e', '--formatter', 'json'], ...full },
  { argv: ['delete_queue', 'full', '-e', '-u', '--dry-run'], ...full },
  { argv: ['delete_queue', 'used', '--if-unused'], ...used },
  { argv: ['delete_queue', 'used', '-u', '--formatter', 'json'], ...used },
  { argv: ['delete_queue', 'empty', '--if-empty', '--if-unused'], ...empty, code: 0 },
  { argv: ['delete_queue', 'empty', '--if-empty', '--no-if-empty'], ...empty },
  { argv: ['delete_queue', 'quorum'], ...quorum, code: 0 },
  { argv: ['delete_queue', 'stream'], ...stream, code: 0 },
  { argv: ['delete_queue', 'stream', '-e'], ...stream, setup: declared('stream', 'stream'), code: 0 },
  { argv: ['delete_queue', oddName], ...odd, code: 0 },
  { argv: ['delete_queue', 'full', '--force'], ...full, asksTool: true, since: '4.1.0', code: 0 },
  { argv: ['delete_queue', 'kept'], ...kept, code: 64 },
  { argv: ['delete_queue', 'kept', '--formatter', 'json'], ...kept, code: 64 },
  { argv: ['delete_queue', 'kept', '--force'], ...kept, asksTool: true, code: 0 },
  { argv: ['delete_queue', 'nothing', '--force', '--formatter', 'json'], asksTool: true, since: '4.1.0' },
  { argv: ['delete_queue', 'nothing'] },
  { argv: ['delete_queue', 'nothing', '--formatter', 'json'] },
  { argv: ['delete_queue', 'nothing', '-p', 'no such vhost'] },
  { argv: ['delete_queue', 'nothing', '-p', 'no such vhost', '--formatter', 'json'] },
  { argv: ['delete_queue', ''], name: 'rabbitmqctl delete_queue without a name' },
  { argv: ['delete_queue'] },
  { argv: ['delete_queue', 'one', 'two'] },
];

export const queueChangeRows: readonly Row[] = [...purge, ...erase];
