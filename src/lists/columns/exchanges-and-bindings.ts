import { Atom } from '../../format/erlang/term.ts';
import { amqpTable, atom, type Fields, field, type HttpColumns, name, optionalField } from './http-column.ts';
import { messageRateColumn } from './rates.ts';

/** The columns that rabbitmqctl lacks. An exchange has no statistics until a message passes, which means 0. */
export const ownExchangeColumns: HttpColumns<Fields> = {
  publish_in_rate: messageRateColumn('name', 'publish_in'),
  publish_out_rate: messageRateColumn('name', 'publish_out'),
};

/** rabbitmqctl's info keys of exchanges. */
export const exchangeColumns: HttpColumns<Fields> = {
  name: name('name'),
  type: atom('type'),
  durable: field('durable'),
  auto_delete: field('auto_delete'),
  internal: field('internal'),
  arguments: amqpTable('arguments'),
  policy: optionalField('policy'),
  ...ownExchangeColumns,
};

/** rabbitmqctl's info keys of bindings, and their names over HTTP. */
export const bindingColumns: HttpColumns<Fields> = {
  source_name: name('source'),
  source_kind: { fields: ['source'], term: () => new Atom('exchange') },
  destination_name: name('destination'),
  destination_kind: atom('destination_type'),
  routing_key: name('routing_key'),
  arguments: amqpTable('arguments'),
};
