import { Atom } from '../../format/erlang/term.ts';
import { amqpTable, atom, type Fields, field, type HttpColumns, name } from './http-column.ts';

/** rabbitmqctl's info keys of exchanges. */
export const exchangeColumns: HttpColumns<Fields> = {
  name: name('name'),
  type: atom('type'),
  durable: field('durable'),
  auto_delete: field('auto_delete'),
  internal: field('internal'),
  arguments: amqpTable('arguments'),
  policy: field('policy'),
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
