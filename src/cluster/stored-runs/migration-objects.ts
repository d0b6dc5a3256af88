import { type Fields, type ObjectKind, rewriteList } from '../../api/definitions.ts';
import { asRecord } from '../../api/shapes.ts';
import { commandToType } from '../../text/advice.ts';
import { utf8Chunks } from '../../text/text-input.ts';
import { migrationParameterPrefix } from './lock-record.ts';
import { unpacked } from './packed-records.ts';

/** Every temporary queue, exchange, policy, shovel and upstream of a migration has a name that starts like this. */
export const temporaryPrefix = 'rabbitctl-migrate.';

/** Reads the parameter of a migration or of a change. Earlier releases stored a change under `nodes` and `change`. */
export function storedMigration(value: unknown): { readonly members: unknown; readonly text: unknown } {
  const { members, migration, nodes, change } = asRecord(unpacked(value, `${migrationParameterPrefix}*`));
  return change === undefined ? { members, text: migration } : { members: nodes, text: change };
}

/** Returns the commands that take up a migration or a change whose run has lost the lock. */
export const commandsWithoutLock = (vhost: string, isChange: boolean): Record<'resume' | 'abort', string> =>
  isChange
    ? {
        resume: commandToType('change-queue', ['resume'], { vhost }),
        abort: commandToType('change-queue', ['abort'], { vhost }),
      }
    : {
        resume: commandToType('migrate-queues run', [], { vhost }),
        abort: commandToType('migrate-queues abort', [], { vhost }),
      };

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

/** Returns a source of definitions that omits these objects. */
export const withoutMigration = (source: { readonly name: string; chunks(): Parameters<typeof utf8Chunks>[0] }) => ({
  name: source.name,
  chunks: () =>
    migrationKinds.reduce<AsyncIterable<Uint8Array>>(
      (rest, kind) => rewriteList(rest, kind, (all) => all.filter((one) => !belongsToMigration(kind, one))),
      utf8Chunks(source.chunks(), source),
    ),
});

export function hasMigration(objects: { ofKind(kind: ObjectKind): Iterable<{ readonly record: Fields }> }): boolean {
  for (const kind of migrationKinds)
    for (const { record } of objects.ofKind(kind)) if (belongsToMigration(kind, record)) return true;
  return false;
}
