import { NotOverHttp } from '../errors.js';
import { type Result, value } from '../format/result.js';
import { Atom, type Properties } from '../format/term.js';
import type { Context } from './context.js';

/**
 * Converts maps to rows with sorted keys, as the node tools print them before Erlang 26. Since 26, key order varies per
 * VM and HTTP does not expose it. The node tools also misalign maps whose keys differ from the first map's. Throws
 * NotOverHttp if the node tool's text or stream would differ; with --api-only, returns a table of all keys instead.
 */
export async function mapsAsRows(
  maps: readonly Properties[],
  {
    outputFormat,
    flags,
    settings,
    version,
  }: Pick<Context<unknown, unknown>, 'outputFormat' | 'flags' | 'settings' | 'version'>,
): Promise<Result> {
  const columns = [...new Set(maps.flatMap((map) => Object.keys(map)))].toSorted();
  const sameKeys = maps.every((map) => Object.keys(map).length === columns.length);
  if (!settings.apiOnly.value) {
    if (outputFormat === 'json' && !sameKeys && flags.formatter === 'json_stream')
      throw new NotOverHttp(mixedKeysReason);
    if (outputFormat !== 'json' && !sameKeys) throw new NotOverHttp(mixedKeysReason);
    if (outputFormat !== 'json' && maps.length > 0) {
      if (!['table', undefined].includes(flags.formatter) || !mapsAreSorted((await version()).erlang))
        throw new NotOverHttp('HTTP does not report the column order');
    }
  }
  if (outputFormat === 'json' && !sameKeys && flags.formatter !== 'json_stream') return value(maps);
  const rows = maps.map((map) => columns.map((column) => map[column] ?? new Atom('')));
  return { kind: 'rows', columns, rows, streamed: true };
}

/** True if this Erlang version keeps map keys in term order. */
export const mapsAreSorted = (erlang: string): boolean => Number.parseInt(erlang, 10) < 26;

const mixedKeysReason = 'HTTP cannot reproduce how the node tool prints shovels or links of mixed kinds';
