import { type Fields, type ObjectKind, objectKinds } from '../api/definitions.ts';
import { parseJson, printJson } from '../api/json.ts';
import { asRecord } from '../api/shapes.ts';
import { kindSpecs } from './document.ts';
import { LazyList } from './lazy-list.ts';
import { PackedMap } from './packed-map.ts';

/** An object in definitions. */
export class DefinedObject {
  readonly kind: ObjectKind;
  /** The object as the input has it. */
  readonly record: Fields;
  private readonly owner: DefinedObjects;

  constructor(kind: ObjectKind, record: Fields, owner: DefinedObjects) {
    this.kind = kind;
    this.record = record;
    this.owner = owner;
  }

  /** Undefined if the object is global or names no virtual host. */
  get vhost(): string | undefined {
    return typeof this.record.vhost === 'string' ? this.record.vhost : undefined;
  }

  /** `orders`, `shop.orders → queue orders (key new)`. */
  get name(): string {
    return displayName(this.kind, this.record);
  }

  /** The fields to compare, with defaults for those that a version omits. */
  get fields(): Fields {
    const fields = kindSpecs[this.kind].fields(this.record);
    return this.kind === 'queues' ? { ...fields, type: fields.type ?? this.owner.queueTypeIn(this.vhost) } : fields;
  }

  /** The names of all fields explicitly present in the input. A queue's type may be given in its arguments. */
  get written(): ReadonlySet<string> {
    const { record } = this;
    const type = asRecord(record.arguments)['x-queue-type'] === undefined ? [] : ['type'];
    return new Set([...Object.keys(record), ...Object.keys(asRecord(record.metadata)), ...type]);
  }
}

/** Limits of the common contents of one kind. */
const [mostCommon, longestCommon] = [500, 1000];

/** The objects of a file or cluster, numbered in input order. They take less memory than their JSON text. */
export class DefinedObjects {
  /** The default queue type of each virtual host. The key undefined stands for all others. */
  readonly queueTypes = new Map<string | undefined, string>();
  /** The identifying fields of each object are its key; the JSON of the other fields, its content, is its value. */
  readonly #packed = new PackedMap();
  readonly #indexes: number[][] = objectKinds.map(() => []);
  /** Most objects have one of a few contents. The first ones are kept here, and the value is only their number. */
  readonly #common: { readonly content: string; readonly template: Fields }[] = [];
  readonly #commonIds = objectKinds.map(() => new Map<string, string>());

  get size(): number {
    return this.#packed.size;
  }

  add(kind: ObjectKind, record: Fields): void {
    const { key, fields } = kindSpecs[kind];
    const rest: Record<string, unknown> = { ...record };
    // The key has a default for an absent field. null records the absence, and false a null.
    for (const field of key)
      rest[field] = record[field] === undefined ? null : record[field] === null ? false : undefined;
    const index = this.size;
    this.#packed.set(keyOf(kind, record), this.#idOf(kind, printJson(rest)));
    if (this.size > index) this.#indexes[objectKinds.indexOf(kind)]?.push(index);
    if (kind === 'vhosts') this.queueTypes.set(String(record.name), String(fields(record).default_queue_type));
  }

  at(index: number, id = this.contentId(index)): DefinedObject {
    const parts = this.#packed.keyAt(index).split('\0');
    const kind = objectKinds[Number(parts[0])] as ObjectKind;
    const common = this.#commonOf(id);
    const record = common === undefined ? templateOf(kind, id) : { ...common.template };
    let position = 0;
    for (const field of kindSpecs[kind].key) {
      const part = parts[++position] ?? '';
      if (record[field] === null) record[field] = undefined;
      else if (record[field] === false) record[field] = null;
      else record[field] = part.startsWith(jsonMark) ? parseJson(part.slice(1), true) : part;
    }
    return new DefinedObject(kind, record, this);
  }

  /** Returns the number of the object with these identifying fields, or -1. */
  indexOf(kind: ObjectKind, identity: Fields): number {
    return this.#packed.indexOf(keyOf(kind, identity));
  }

  has(kind: ObjectKind, identity: Fields): boolean {
    return this.indexOf(kind, identity) !== -1;
  }

  /** Returns the number that an object of this set has in `other`, or -1. */
  indexIn(other: DefinedObjects, index: number): number {
    return this.#packed.indexIn(other.#packed, index);
  }

  /** Returns a text that only objects with the same content share in this set. It is short for a common content. */
  contentId(index: number): string {
    return this.#packed.valueAt(index);
  }

  /** Returns the JSON of an object without its identifying fields. */
  contentOf(id: string): string {
    return this.#commonOf(id)?.content ?? id;
  }

  /** Orders an object of this set and one of `other` by kind, virtual host and name. */
  order(index: number, other: DefinedObjects, otherIndex: number): number {
    return this.#packed.compareKeys(index, other.#packed, otherIndex);
  }

  /** Yields the numbers of the objects, kind by kind. */
  *indexes(kinds: readonly ObjectKind[] = objectKinds): Generator<number, void> {
    for (const kind of kinds) yield* this.#indexes[objectKinds.indexOf(kind)] ?? [];
  }

  list(indexes: readonly number[]): LazyList<DefinedObject> {
    return new LazyList(indexes, (index) => this.at(index));
  }

  ofKind(kind: ObjectKind): LazyList<DefinedObject> {
    return this.list(this.#indexes[objectKinds.indexOf(kind)] ?? []);
  }

  queueTypeIn(vhost: string | undefined): string {
    return this.queueTypes.get(vhost) ?? this.queueTypes.get(undefined) ?? 'classic';
  }

  hasSameQueueTypes(other: DefinedObjects): boolean {
    const vhosts = [undefined, ...this.queueTypes.keys(), ...other.queueTypes.keys()];
    return vhosts.every((vhost) => this.queueTypeIn(vhost) === other.queueTypeIn(vhost));
  }

  /** Returns a copy in which every object of these kinds belongs to `vhost`. */
  movedTo(vhost: string, kinds?: readonly ObjectKind[]): DefinedObjects {
    const moved = new DefinedObjects();
    moved.queueTypes.set(undefined, this.queueTypeIn(undefined));
    for (const index of this.indexes(kinds)) {
      const { kind, record } = this.at(index);
      moved.add(kind, { ...record, vhost });
    }
    return moved;
  }

  #idOf(kind: ObjectKind, content: string): string {
    const ids = this.#commonIds[objectKinds.indexOf(kind)];
    if (ids === undefined || content.length > longestCommon) return content;
    const known = ids.get(content);
    if (known !== undefined || ids.size === mostCommon) return known ?? content;
    const id = String(this.#common.push({ content, template: templateOf(kind, content) }) - 1);
    ids.set(content, id);
    return id;
  }

  #commonOf(id: string) {
    return id.startsWith('{') ? undefined : this.#common[Number(id)];
  }
}

/** Has a place for each identifying field, because V8 is slow to add a property to a copy. */
function templateOf(kind: ObjectKind, content: string): Record<string, unknown> {
  const template = parseJson(content) as Record<string, unknown>;
  for (const field of kindSpecs[kind].key) if (template[field] === undefined) template[field] = '';
  return template;
}

/** Begins a part of a key that is not a plain string. */
const jsonMark = '\x01';

function keyOf(kind: ObjectKind, record: Fields): string {
  let key = String(objectKinds.indexOf(kind));
  for (const field of kindSpecs[kind].key) {
    const value = record[field] ?? (field === 'arguments' ? {} : '');
    const isPlain = typeof value === 'string' && !/[\p{Cc}\p{Cs}]/u.test(value);
    key += `\0${isPlain ? value : jsonMark + canonicalJson(value)}`;
  }
  return key;
}

export function displayName(kind: ObjectKind, record: Fields): string {
  if (kindSpecs[kind].key.includes('name') && kind !== 'parameters') return String(record.name ?? '');
  const text = (field: string) => String(record[field] ?? '');
  if (kind === 'permissions') return text('user');
  if (kind === 'topic_permissions') return `${text('user')} on ${text('exchange')}`;
  if (kind === 'parameters') return `${text('component')} ${text('name')}`;
  const args = asRecord(record.arguments);
  const suffix = Object.keys(args).length === 0 ? '' : `, ${canonicalJson(args)}`;
  return `${text('source')} → ${text('destination_type')} ${text('destination')} (key ${text('routing_key')}${suffix})`;
}

/** Returns canonical JSON for comparison: keys are sorted, list order is kept. */
export function canonicalJson(value: unknown): string {
  return printJson(sortKeys(value));
}

function sortKeys(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sortKeys);
  if (typeof value !== 'object' || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const entries = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, member]) => [key, sortKeys(member)]));
}
