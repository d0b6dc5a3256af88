import { text } from 'node:stream/consumers';
import { type Fields, type ObjectKind, objectKinds } from '../api/definitions.ts';
import { parseJson, printJson } from '../api/json.ts';
import { canonicalJson } from './defined-objects.ts';
import { isPlainObject } from './differences.ts';
import { kindSpecs, listOf, withoutKeys } from './document.ts';
import { ownObjectsAmong } from './own-objects.ts';

/** Sorts and indents an export, and omits what changes while the definitions stay the same. Holds it in memory. */
export async function* sortedExport(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const document = withSortedTags(withoutKeys(parseJson(await text(chunks)), aboutExporter));
  const lists = objectKinds.filter((kind) => kind in document).map((kind) => [kind, sortedList(document, kind)]);
  yield Buffer.from(`${indented({ ...document, ...Object.fromEntries(lists) })}\n`);
}

const aboutExporter =
  /^(rabbit_version|rabbitmq_version|product_name|product_version|original_cluster_name|explanation)$/;

function sortedList(document: Fields, kind: ObjectKind): readonly Fields[] {
  const part = (value: unknown) => (typeof value === 'string' ? value : canonicalJson(value ?? null));
  const isOwn = ownObjectsAmong(listOf(document, 'users'));
  return listOf(document, kind)
    .filter((object) => !isOwn(kind, object))
    .map((object) => [kindSpecs[kind].key.map((field) => part(object[field])).join('\0'), object] as const)
    .sort(byKey)
    .map(([, object]) => withSortedTags(object));
}

/** Tags are a set. The order of other lists has a meaning. */
const withSortedTags = (object: Fields): Fields => ({
  ...object,
  ...(Array.isArray(object.tags) && { tags: object.tags.toSorted() }),
  ...(typeof object.tags === 'string' && { tags: object.tags.split(',').sort().join() }),
  ...(isPlainObject(object.metadata) && { metadata: withSortedTags(object.metadata) }),
});

/** JSON.stringify would round large integers, and write 1.0 as 1. */
function indented(value: unknown, margin = ''): string {
  const inner = `${margin}  `;
  const block = (lines: readonly string[]) =>
    lines.length === 0 ? '' : `\n${inner}${lines.join(`,\n${inner}`)}\n${margin}`;
  if (Array.isArray(value)) return `[${block(value.map((item) => indented(item, inner)))}]`;
  if (!isPlainObject(value)) return printJson(value);
  const members = Object.entries(value).sort(byKey);
  return `{${block(members.map(([key, member]) => `${printJson(key)}: ${indented(member, inner)}`))}}`;
}

type Keyed = readonly [string, unknown];

/** Independent of the locale. */
const byKey = ([one]: Keyed, [other]: Keyed): number => Number(one > other) - Number(one < other);
