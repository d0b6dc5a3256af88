// The server ignores a list or a field that it does not know, so a typing error would go unnoticed.

import { type Fields, type ObjectKind, objectKinds } from '../api/definitions.ts';
import { asRecord } from '../api/shapes.ts';
import { counted } from '../format/prose.ts';
import { visible } from '../format/visible.ts';
import { isOneEditApart, nearest } from '../text/nearest.ts';
import { displayName } from './defined-objects.ts';
import { kindSpecs } from './document.ts';

export interface UnknownName {
  /** The kind of the objects that have the field. A name at the top of the file is a `list` or a `field`. */
  readonly place: ObjectKind | 'list' | 'field';
  readonly name: string;
  /** The known name that was probably meant. */
  readonly meant: string | undefined;
  /** The first object that has the field. */
  readonly example?: string;
  count: number;
  /** A known field that one of these objects lacks, so that this one may stand for it. */
  lacking?: string | undefined;
}

/** What exports from 3.6 on write beside the lists. */
const headerNames = [
  ...['rabbit_version', 'rabbitmq_version', 'product_name', 'product_version', 'rabbitmq_definition_format'],
  ...['original_cluster_name', 'original_vhost_name', 'explanation'],
  ...['description', 'metadata', 'limits', 'default_queue_type'],
];

const metadataFields = ['description', 'tags', 'default_queue_type', 'protected_from_deletion'];

/** What an export writes or an import reads, beside the identifying fields. */
const otherFields: Readonly<Record<ObjectKind, readonly string[]>> = {
  users: ['password_hash', 'password', 'hashing_algorithm', 'tags', 'limits', 'administrator', 'permissions'],
  vhosts: ['description', 'tags', 'default_queue_type', 'metadata', 'limits', 'tracing'],
  permissions: ['configure', 'write', 'read'],
  topic_permissions: ['write', 'read'],
  parameters: ['value'],
  global_parameters: ['value'],
  policies: ['pattern', 'definition', 'priority', 'apply-to'],
  exchanges: ['type', 'durable', 'auto_delete', 'internal', 'arguments'],
  queues: ['type', 'durable', 'auto_delete', 'exclusive', 'arguments'],
  bindings: [],
};

const knownFields = new Map(objectKinds.map((kind) => [kind, [...kindSpecs[kind].key, ...otherFields[kind]]]));

/** Keeps a file with a new name in every object from filling the memory. */
const mostPerPlace = 100;

/** Collects the unknown names of a file while it is read. */
export class UnknownNames {
  readonly #byPlace = new Map<UnknownName['place'], Map<string, UnknownName>>();

  get all(): readonly UnknownName[] {
    return [...this.#byPlace.values()].flatMap((names) => [...names.values()]);
  }

  /** Takes a member of the file's top object that is none of the known lists. */
  addMember(name: string, isList: boolean): void {
    if (headerNames.includes(name)) return;
    const known = isList ? objectKinds : [...objectKinds, ...headerNames];
    this.#count(isList ? 'list' : 'field', name, () => ({ meant: meantName(name, known, []) }));
  }

  addObject(kind: ObjectKind, record: Fields): void {
    this.#addFields(kind, record, record, knownFields.get(kind) ?? [], '');
    if (kind === 'vhosts') this.#addFields(kind, record, asRecord(record.metadata), metadataFields, 'metadata.');
  }

  #addFields(kind: ObjectKind, record: Fields, fields: Fields, known: readonly string[], prefix: string): void {
    for (const name in fields) {
      if (known.includes(name)) continue;
      const absent = known.filter((field) => !(field in fields));
      const found = this.#count(kind, prefix + name, () => ({
        meant: meantName(name, absent, known),
        example: displayName(kind, record),
      }));
      // The export of one virtual host has no such field.
      if (found) found.lacking ??= absent.find((field) => field !== 'vhost');
    }
  }

  #count(place: UnknownName['place'], name: string, describe: () => Pick<UnknownName, 'meant' | 'example'>) {
    const names = this.#byPlace.getOrInsertComputed(place, () => new Map<string, UnknownName>());
    if (!names.has(name) && names.size < mostPerPlace) names.set(name, { place, name, count: 0, ...describe() });
    const found = names.get(name);
    if (found) found.count++;
    return found;
  }
}

/** A name that the object already has is meant only if it is almost the same. */
function meantName(name: string, absent: readonly string[], present: readonly string[]): string | undefined {
  const plain = (text: string) => text.toLowerCase().replace(/[-_ ]/g, '');
  const word = plain(name.slice(0, 100));
  const similar = nearest(word, absent.map(plain));
  return (
    absent.find((one) => plain(one) === similar) ??
    present.find((one) => plain(one) === word || isOneEditApart(plain(one), word)) ??
    absent.find((one) => word.length > 2 && (plain(one).endsWith(word) || word.endsWith(plain(one))))
  );
}

/** Returns a sentence for each of the first 20 names. It has no value of the file, which may be a secret. */
export function describeUnknownNames(file: string, names: readonly UnknownName[]): readonly string[] {
  const lines = names.slice(0, 20).map(({ place, name, meant, example, count }) => {
    const shown = JSON.stringify(name.slice(0, 100));
    const question = meant === undefined ? '' : ` Did you mean "${meant}"?`;
    if (place === 'list' || place === 'field')
      return `${file} has the unknown ${place} ${shown}, which RabbitMQ ignores.${question}`;
    const others = count > 1 ? ` and ${counted(count - 1, 'other')}` : '';
    return `${file} has the unknown field ${shown} in ${kindSpecs[place].noun} ${example}${others}, which RabbitMQ ignores.${question}`;
  });
  return [...lines, ...(names.length > 20 ? [`${file} has further unknown names.`] : [])].map((line) => visible(line));
}
