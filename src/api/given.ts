// What a write must repeat of an object that was read. A default in place of a missing field would change the object.

import { NotOverHttp } from '../errors.ts';

const carriedFields = {
  user: ['name', 'tags'],
  'password of the user': ['password_hash', 'hashing_algorithm'],
  permission: ['user', 'configure', 'write', 'read'],
  'topic permission': ['user', 'exchange', 'write', 'read'],
  'virtual host': ['description', 'tags'],
  'default queue type of the virtual host': ['default_queue_type'],
  'set of limits': ['value'],
  policy: ['name', 'pattern', 'apply-to', 'priority', 'definition'],
  exchange: ['name', 'type', 'durable', 'auto_delete', 'internal', 'arguments'],
  queue: ['name', 'durable', 'auto_delete', 'arguments'],
  binding: ['source', 'destination', 'destination_type', 'routing_key', 'arguments'],
} as const;

type Kind = keyof typeof carriedFields;
type Field<Of extends Kind> = (typeof carriedFields)[Of][number];
type Read<Of extends Kind> = { readonly [Name in Field<Of>]?: unknown } & { readonly name?: string };

/** An object with every field that a write of it needs. */
export type Given<Of extends Kind, Item extends Read<Of>> = Item & {
  readonly [Name in Field<Of> & keyof Item]-?: Exclude<Item[Name], undefined>;
};

/**
 * Returns the object if the broker gave all that is needed to write it back or copy it. Throws NotOverHttp otherwise,
 * so call it before the first change.
 */
export function given<Of extends Kind, Item extends Read<Of>>(kind: Of, item: Item): Given<Of, Item> {
  const fields: readonly Field<Of>[] = carriedFields[kind];
  const missing = fields.filter((field) => item[field] === undefined);
  if (missing.length === 0) return item as Given<Of, Item>;
  const object = item.name === undefined ? `one ${kind}` : `the ${kind} ${JSON.stringify(item.name)}`;
  throw new NotOverHttp(`the HTTP API shows ${object} without ${missing.join(' and ')}, which rabbitctl must keep`, {
    hint: 'This RabbitMQ may be newer than rabbitctl, or a proxy may filter its answers. Update rabbitctl, or give --url the address of a node.',
  });
}

export const allGiven = <Of extends Kind, Item extends Read<Of>>(
  kind: Of,
  items: readonly Item[],
): readonly Given<Of, Item>[] => items.map((item) => given(kind, item));
