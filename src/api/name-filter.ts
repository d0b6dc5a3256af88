import { withListsFrom, withTimeFor } from './list-view.ts';
import type { ManagementApi } from './management-api.ts';
import { asRecord } from './shapes.ts';

/** One name, or a regular expression of JavaScript or of a policy. */
export type NameSelection = string | { readonly source: string };

/**
 * Returns a view of `api` whose lists of this kind have every selected object, and as few others as the server's name
 * filter allows. The caller must still select. Without a selection, the lists stay whole. For virtual hosts, that
 * filter fails with HTTP 500 (4.2.5).
 */
export function narrowedTo(
  api: ManagementApi,
  kind: 'queues' | 'exchanges',
  selections: readonly NameSelection[],
): ManagementApi {
  const literals = [...new Set(selections.map(leadingLiteral))];
  const name = literals.join('|');
  if (name === '' || name.length > longestFilter || literals.includes(undefined)) return api;
  const list = new RegExp(`^${kind}(/[^/]+)?$`);
  let total = 0;
  return withListsFrom(api, async (target, options) => {
    if (!list.test(target)) return undefined;
    const query = { ...options.query, ...firstPageOf(name) };
    const answer = await api.request('GET', target, withTimeFor(total, { ...options, query }));
    // What stands in for the server may ignore pages, as the answer beside a silent node does.
    if (Array.isArray(answer)) return answer;
    const { items, page_count: pages, total_count: length } = asRecord(answer);
    if (typeof length === 'number') total = length;
    // A deletion between two pages would hide another object, so more than one page means the whole list.
    return Array.isArray(items) && (pages === 0 || pages === 1) ? items : undefined;
  });
}

/** The server filters only a list with pages. It ignores case, and allows no larger page. */
export const firstPageOf = (pattern: string) => ({ page: 1, page_size: 500, name: pattern, use_regex: true });

/** In characters. Encoded, this still fits the request line of the server and of common proxies. */
const longestFilter = 1000;

/** The plain text with which a pattern begins, with its anchors. Only that means the same in JavaScript and in PCRE. */
function leadingLiteral(selection: NameSelection): string | undefined {
  const source = typeof selection === 'string' ? `^${RegExp.escape(selection)}$` : selection.source;
  return source.includes('|') ? undefined : literal.exec(source)?.[0];
}

/** It ends before a character that may be optional. In PCRE, a comment or `\E` can stand before the quantifier. */
const literal = /^\^?(?:[\w :-]|\\x[2-7][\da-f]|\\[ -/:-@[-^{-~])+(?:\$$|(?![*?{(\\]))/;
