import type { Fields, ObjectKind } from '../api/definitions.ts';
import { asRecord } from '../api/shapes.ts';
import { visible } from '../format/visible.ts';
import { topicPermissionNeedsExchange } from '../versions/refusals/field-types.ts';
import { type Broker, findRefusals, missingReferenceEffect, type Refusal } from '../versions/refusals/refusals.ts';
import type { DefinedObject, DefinedObjects } from './defined-objects.ts';
import { objectText } from './differences.ts';
import { kindSpecs } from './document.ts';
import { LazyList } from './lazy-list.ts';

/** An object of a file, and the reasons why the server would not import it. */
export interface Obstacle {
  readonly object: DefinedObject;
  readonly refusals: readonly Refusal[];
}

export interface Obstacles extends Readonly<Record<Refusal['effect'], LazyList<Obstacle>>> {
  /** Whether the file's object with this number is refused or skipped. */
  readonly excludes: (index: number) => boolean;
}

/** Checks every object of a file against the table of refusals, and its references against the file and the cluster. */
export function findObstacles(current: DefinedObjects, file: DefinedObjects, broker: Broker): Obstacles {
  const effects = ['refused', 'skipped', 'uncertain'] as const;
  const found = { refused: [] as number[], skipped: [] as number[], uncertain: [] as number[] };
  const effectOf = new Array<Refusal['effect'] | undefined>(file.size);
  const fullVhosts = exceededQueueLimits(current, file);
  // A refused object counts as present: its own line names the cause.
  const willExist = ([kind, identity]: Reference) => {
    const index = file.indexOf(kind, identity);
    return (index !== -1 && effectOf[index] !== 'skipped') || current.has(kind, identity);
  };
  const obstacleAt = (index: number): Obstacle => {
    const object = file.at(index);
    const { kind, record, vhost } = object;
    if (kindSpecs[kind].kept && file.indexIn(current, index) !== -1 && !hasBlankKey(object))
      return { object, refusals: [] };
    // An import takes the type of a queue from its arguments or its virtual host, never from the field `type`.
    const typed =
      kind === 'queues'
        ? { ...record, type: defaultTypeOf(object, current, file) }
        : kind === 'bindings'
          ? { ...record, source_type: sourceTypeOf(object, current) ?? sourceTypeOf(object, file) }
          : record;
    const refusals = findRefusals(kind, typed, broker).map(withTransformation);
    const needed =
      kind === 'topic_permissions' && topicPermissionNeedsExchange(broker.version) ? exchangeOf(object) : [];
    const missing = [...referencesOf(object), ...needed].find((reference) => !willExist(reference));
    if (missing !== undefined) {
      refusals.push({
        rule: 'reference',
        effect: missingReferenceEffect(kind, broker.version),
        problem: `${kindSpecs[missing[0]].noun} "${String(missing[1].name)}" does not exist`,
        remedy:
          missing[0] === 'users' && file.ofKind('users').length === 0
            ? 'Create the user first, or remove its permissions from the file.'
            : 'Add it to the file, or create it first.',
      });
    }
    const limit = kind === 'queues' ? fullVhosts.get(vhost) : undefined;
    if (limit !== undefined) {
      const problem = `the new queues exceed the virtual host's limit of ${limit}`;
      refusals.push({ rule: 'queue-limit', effect: 'refused', problem, remedy: 'Raise max-queues first.' });
    }
    return { object, refusals };
  };
  for (const index of file.indexes()) {
    const { refusals } = obstacleAt(index);
    const effect = effects.find((candidate) => refusals.some((refusal) => refusal.effect === candidate));
    effectOf[index] = effect;
    if (effect !== undefined) found[effect].push(index);
  }
  return {
    refused: new LazyList(found.refused, obstacleAt),
    skipped: new LazyList(found.skipped, obstacleAt),
    uncertain: new LazyList(found.uncertain, obstacleAt),
    excludes: (index) => effectOf[index] === 'refused' || effectOf[index] === 'skipped',
  };
}

/** Our comparison takes these for an empty routing key or table, but to the server they are another binding. */
const hasBlankKey = ({ kind, record }: DefinedObject): boolean =>
  kind === 'bindings' && (record.routing_key === undefined || record.routing_key === null || record.arguments === null);

/** The export runs on the other cluster, so this is no command with the options of this one. */
const withTransformation = (refusal: Refusal): Refusal =>
  refusal.rule === 'mirroring'
    ? {
        ...refusal,
        remedy: `Export the file again with --transform drop_mirroring, which keeps the queue types, or with convert_to_quorum_queues. To edit it instead: ${refusal.remedy}`,
      }
    : refusal;

function defaultTypeOf({ vhost, record }: DefinedObject, current: DefinedObjects, file: DefinedObjects) {
  const [now, planned] = [current.queueTypes.get(vhost), file.queueTypes.get(vhost)];
  // The type is unknown if the two disagree, or if the queue cannot have every type.
  if (record.durable === false || record.auto_delete === true) return undefined;
  return now !== undefined && planned !== undefined && now !== planned ? undefined : (now ?? planned);
}

function sourceTypeOf({ vhost, record }: DefinedObject, objects: DefinedObjects): unknown {
  const index = objects.indexOf('exchanges', { vhost, name: record.source });
  return index === -1 ? undefined : objects.at(index).record.type;
}

type Reference = readonly [ObjectKind, Fields];

/** Virtual hosts have these exchanges, and exports omit them. */
export const isBuiltInExchange = (name: unknown): boolean =>
  /^(amq\.(direct|fanout|topic|headers|match|rabbitmq\.(trace|log|event)))?$/.test(String(name));

/** Returns the objects that must exist before this one can be created. */
export function referencesOf({ kind, vhost, record }: DefinedObject): readonly Reference[] {
  if (vhost === undefined || kindSpecs[kind].key[0] !== 'vhost') return [];
  const references: Reference[] = [['vhosts', { name: vhost }]];
  if (kind === 'permissions' || kind === 'topic_permissions') references.push(['users', { name: record.user }]);
  if (kind === 'bindings') {
    references.push(
      ['exchanges', { vhost, name: record.source }],
      [record.destination_type === 'exchange' ? 'exchanges' : 'queues', { vhost, name: record.destination }],
    );
  }
  return references.filter(([of, { name }]) => name !== undefined && !(of === 'exchanges' && isBuiltInExchange(name)));
}

const exchangeOf = ({ vhost, record: { exchange: name } }: DefinedObject): readonly Reference[] =>
  name === undefined || isBuiltInExchange(name) ? [] : [['exchanges', { vhost, name }]];

/** Returns the present `max-queues` of each virtual host that would exceed it. */
function exceededQueueLimits(current: DefinedObjects, file: DefinedObjects): ReadonlyMap<string | undefined, number> {
  const limits = new Map<string | undefined, number>();
  for (const { vhost, record } of current.ofKind('parameters')) {
    const limit = Number(asRecord(record.value)['max-queues']);
    if (record.component === 'vhost-limits' && limit >= 0) limits.set(vhost, limit);
  }
  if (limits.size === 0) return limits;
  const counts = new Map<string | undefined, number>();
  const added = file.ofKind('queues').filter(({ record }) => !current.has('queues', record));
  for (const queues of [current.ofKind('queues'), added]) {
    for (const { vhost } of queues) counts.set(vhost, (counts.get(vhost) ?? 0) + 1);
  }
  return new Map([...limits].filter(([vhost, limit]) => (counts.get(vhost) ?? 0) > limit));
}

/** Joins the problems, followed by the next steps. */
export const refusalsText = (refusals: readonly Refusal[]): string =>
  `${refusals.map(({ problem }) => problem).join('; ')}. ${[...new Set(refusals.map(({ remedy }) => remedy))].join(' ')}`;

/** `policy p in / would be refused: ha-mode is missing. Correct it.` */
export const obstacleText = ({ object, refusals }: Obstacle, verdict: string): string =>
  visible(`${objectText(object)} ${verdict}: ${refusalsText(refusals)}`);
