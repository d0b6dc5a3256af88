import type { Fields, ObjectKind } from '../api/definitions.ts';
import type { Queue } from '../api/queues.ts';
import { runParameters } from '../cluster/stored-runs/lock-record.ts';
import { belongsToMigration } from '../cluster/stored-runs/migration-objects.ts';
import { entrancePattern } from '../queues/rules/entrance.ts';
import { isBuiltInExchange } from './import-obstacles.ts';
import { belongsToLink } from './link-exchanges.ts';

/** True for an object that the broker or rabbitctl makes for itself, and that a team's file therefore does not declare. */
export function isOwnObject(kind: ObjectKind, record: Fields): boolean {
  const { name, source, destination, vhost, user, tags, value } = record;
  // `move-vhost` gives its user only this tag. A comparison must show a user who has that name and other tags.
  if (kind === 'users') return isRelayUser(name) && String(tags) === relayTag;
  if (kind === 'permissions' && isRelayUser(user)) return true;
  if (belongsToLink(kind, record) || belongsToMigration(kind, record)) return true;
  if ([name, source, destination, vhost].some((one) => temporary.test(String(one)))) return true;
  switch (kind) {
    case 'exchanges':
      return isBuiltInExchange(name) || entrance.test(String(name));
    case 'queues':
      return isNamedByServer(name);
    case 'bindings':
      return entrance.test(String(source)) || isNamedByServer(destination);
    case 'parameters':
      // The broker keeps this parameter after its last limit is cleared, as at the end of a downtime.
      return record.component === 'vhost-limits' && Object.keys(value ?? {}).length === 0;
    case 'global_parameters':
      if (name === 'cluster_tags') return Object.keys(value ?? {}).length === 0;
      return (
        runParameters.has(String(name)) || name === 'internal_cluster_id' || name === 'imported_definition_hash_value'
      );
    default:
      return false;
  }
}

/** Like `isOwnObject`, but not for the permissions of those `users` who only have the name of the user of a move. */
export function ownObjectsAmong(users: readonly Fields[]): typeof isOwnObject {
  const others = new Set(users.filter((user) => !isOwnObject('users', user)).map(({ name }) => name));
  return (kind, record) => !(kind === 'permissions' && others.has(record.user)) && isOwnObject(kind, record);
}

/** True for an object that a broker makes from its configuration, and that a file may declare too. */
export const isMadeAtBoot = (kind: ObjectKind, { name }: Fields): boolean =>
  kind === 'vhosts'
    ? name === '/'
    : kind === 'global_parameters' && (name === 'cluster_name' || name === 'cluster_tags');

/** The connections of `move-vhost` have a user of their own, which tells them from those of applications with any login. */
export const relayPrefix = 'rabbitctl-relay.';
export const relayTag = 'impersonator';

export const isRelayUser = (name: unknown): boolean => String(name).startsWith(relayPrefix);

const entrance = new RegExp(entrancePattern);
const temporary = /^rabbitctl-(move\.|measure-|probe-\d{10})/;
const isNamedByServer = (name: unknown): boolean => String(name).startsWith('amq.gen-');

/** False for an object that belongs to a connection, the server or a plugin, or whose name HTTP cannot carry. */
export const isDeclarable = ({ name = '', exclusive, arguments: args }: Queue): boolean =>
  !exclusive && !/^amq\.|^\.{0,2}$|[\r\n]/.test(name) && args?.['x-internal-purpose'] === undefined;

/** The names are those of Amazon MQ. */
export const isProviderPolicyName = (name: string): boolean =>
  /^AWS-DEFAULT-|-AWS-OWNED-DO-NOT-DELETE$|_AWS_managed$/.test(name);
