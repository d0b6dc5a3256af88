import { parseJson, printJson } from '../../api/json.js';
import { asRecord } from '../../api/shapes.js';
import type { Fields, ObjectKind } from './object-kinds.js';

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
