import { parseJson, printJson } from './json.ts';
import { type ManagementApi, type Path, path, type RequestOptions } from './management-api.ts';
import { asRecord } from './shapes.ts';

type WaitOptions = Pick<RequestOptions, 'signal' | 'deadline'>;

/**
 * Streams the definitions (everything except messages) of the cluster or one virtual host as the server's raw JSON.
 * Needs the tag administrator. Throws DataError if the virtual host does not exist, ApiUnavailable if the export is cut
 * off.
 */
export function exportDefinitions(
  api: ManagementApi,
  vhost?: string,
  options: WaitOptions = {},
): AsyncIterable<Uint8Array> {
  return api.stream('GET', definitionsPath(vhost), options);
}

/** Returns one list of the export, and reads no further. 4.4 sends the queues and bindings last, and only while read. */
export const readExportedList = (api: ManagementApi, kind: ObjectKind) => readList(exportDefinitions(api), kind);

/** Returns one top-level list of definitions, and reads no further. */
export async function readList(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  kind: ObjectKind,
): Promise<readonly Fields[] | undefined> {
  let found: readonly Fields[] | undefined;
  const keep = (items: readonly Fields[]) => {
    found = items;
    return [];
  };
  for await (const _ of rewriteList(chunks, kind, keep)) if (found !== undefined) break;
  return found;
}

/**
 * Creates the defined objects and overwrites those with the same name; others are untouched. The server stops at the
 * first object it rejects. Each call of `chunks` returns a fresh JSON stream. Needs the tag administrator. Throws
 * DataError with the server's reason. With `vhost`, all objects go into that virtual host; NotFound if it is missing.
 */
export async function importDefinitions(
  api: ManagementApi,
  chunks: () => AsyncIterable<Uint8Array>,
  options: WaitOptions = {},
  vhost?: string,
): Promise<void> {
  await api.request('POST', definitionsPath(vhost), { chunks, ...options });
}

function definitionsPath(vhost: string | undefined): Path {
  return vhost === undefined ? path`definitions` : path`definitions/${vhost}`;
}

/** One object of the definitions, such as a user or a queue. */
export type Fields = Readonly<Record<string, unknown>>;

/** The kinds of object in definitions, in the server's import order. */
export const objectKinds = [
  'users',
  'vhosts',
  'permissions',
  'topic_permissions',
  'parameters',
  'global_parameters',
  'policies',
  'exchanges',
  'queues',
  'bindings',
] as const;

export type ObjectKind = (typeof objectKinds)[number];

/**
 * Streams definitions (valid JSON in UTF-8) with one top-level list changed. Holds only that list in memory; all other
 * bytes pass unchanged.
 */
export async function* rewriteList(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  kind: ObjectKind,
  change: (items: readonly Fields[]) => readonly Fields[],
): AsyncGenerator<Uint8Array, void> {
  let [depth, inString, isEscaped, key] = [0, false, false, ''];
  let held: Uint8Array[] | undefined;
  for await (const chunk of chunks) {
    let start = 0;
    for (let at = 0; at < chunk.length; at++) {
      const character = String.fromCharCode(chunk[at] ?? 0);
      if (inString) {
        inString = isEscaped || character !== '"';
        isEscaped = !isEscaped && character === '\\';
        if (inString && depth === 1 && key.length <= kind.length) key += character;
      } else if (character === '"') [inString, key] = [true, ''];
      else if (character === '{' || character === '[') {
        if (depth++ !== 1 || character !== '[' || key !== kind) continue;
        if (at > start) yield chunk.subarray(start, at);
        [held, start] = [[], at];
      } else if ((character === '}' || character === ']') && --depth === 1 && held !== undefined) {
        const items = parseJson(Buffer.concat([...held, chunk.subarray(start, at + 1)]).toString()) as unknown[];
        yield Buffer.from(printJson(change(items.map(asRecord))));
        [held, start] = [undefined, at + 1];
      }
    }
    if (held !== undefined) held.push(chunk.subarray(start));
    else if (start < chunk.length) yield chunk.subarray(start);
  }
  yield* held ?? [];
}
