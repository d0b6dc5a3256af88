import { type Fields, rewriteList } from '../../api/definitions.js';
import { migrationParameterPrefix } from './lock-record.js';

/** Every temporary queue, exchange, policy, shovel and upstream of a migration has a name that starts like this. */
export const temporaryPrefix = 'rabbitctl-migrate.';

/** The lists of a definitions file in which a migration has objects. */
export const migrationKinds = [
  'global_parameters',
  'parameters',
  'policies',
  'exchanges',
  'queues',
  'bindings',
] as const;

/** True for the record of a migration and for its temporary objects. Imported later, they would revive it. */
export const belongsToMigration = (kind: string, { name, source, destination }: Fields): boolean =>
  kind === 'global_parameters'
    ? String(name).startsWith(migrationParameterPrefix)
    : [name, source, destination].some((one) => String(one).startsWith(temporaryPrefix));

/** Streams definitions in UTF-8 without these objects. */
export const withoutMigration = (chunks: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> =>
  migrationKinds.reduce(
    (rest, kind) => rewriteList(rest, kind, (all) => all.filter((one) => !belongsToMigration(kind, one))),
    chunks,
  );
