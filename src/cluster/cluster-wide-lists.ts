import { AccessRefused } from '../api/errors.ts';
import { withListsFrom, withTimeFor } from '../api/list-view.ts';
import { type ManagementApi, type Path, path, type RequestOptions, vhostOfPath } from '../api/management-api.ts';
import { asRecord } from '../api/shapes.ts';
import { collectItems } from '../async/items.ts';
import { NotFound, TimedOut } from '../errors.ts';
import { WaitsForPeer } from './sick-errors.ts';

/**
 * Returns a view of `api` that answers the lists of each virtual host from one list of the whole cluster. Such a list
 * silently omits the virtual hosts that are `hidden` from the login, so one of these is asked by itself. Its refusal counts for all.
 */
export function withClusterWideLists(api: ManagementApi, hidden: readonly string[] = []): ManagementApi {
  const lists = new Map<string, Promise<ByVhost | undefined>>();
  const refusals = new Map<string, Promise<unknown>>();
  const rounds = new Map<string, number>();
  let longest = 0;

  /** Undefined if each virtual host must be asked by itself. */
  const readAll = async (whole: Path, options: RequestOptions): Promise<ByVhost | undefined> => {
    try {
      const items = await collectItems(api.items(whole, withTimeFor(longest, options)));
      longest = Math.max(longest, items.length);
      const byVhost = Map.groupBy(items, (item) => asRecord(item).vhost ?? asRecord(asRecord(item).queue).vhost);
      return byVhost.has(undefined) ? undefined : byVhost;
    } catch (error) {
      // A queue that hangs must cost only the answer of its own virtual host.
      const isStuck = error instanceof WaitsForPeer || (error instanceof TimedOut && options.deadline !== undefined);
      // A proxy may allow only the paths of single virtual hosts.
      const isBlocked = error instanceof AccessRefused || asRecord(error).why === 'not-management';
      if (isStuck || isBlocked || error instanceof NotFound) return undefined;
      throw error;
    }
  };

  return withListsFrom(api, async (target, options) => {
    const [vhost, whole] = [vhostOfPath(target), wholeListOf(target)];
    if (vhost === undefined || whole === undefined) return undefined;
    if (hidden.includes(vhost)) {
      const refusal = await refusals.getOrInsertComputed(whole, () =>
        api.request('GET', target, options).catch((error: unknown) => error),
      );
      if (refusal instanceof AccessRefused) throw refusal;
      // Only the lists of clients may be open to the tag monitoring without permissions.
      if (refusal instanceof Error || !/consumers|publishers/.test(whole)) return undefined;
    }
    const query = queryForAll(whole, options.query);
    // Who asks the same again wants a newer answer.
    const asked = JSON.stringify([target, query]);
    const round = (rounds.get(asked) ?? 0) + 1;
    rounds.set(asked, round);
    const key = JSON.stringify([whole, query, round]);
    const byVhost = await lists.getOrInsertComputed(key, () => readAll(whole, { ...options, query }));
    return byVhost && (byVhost.get(vhost) ?? []);
  });
}

type ByVhost = ReadonlyMap<unknown, readonly unknown[]>;

function wholeListOf(target: Path): Path | undefined {
  const [, kind, permissions] = listOfOneVhost.exec(target) ?? [];
  return (kind ?? permissions) as Path | undefined;
}

const listOfOneVhost =
  /^(?:(queues|exchanges|bindings|consumers|(?:operator-)?policies|stream\/(?:consumers|publishers))\/[^/]+|vhosts\/[^/]+\/((?:topic-)?permissions))$/;

/** Adds the column that names the virtual host. A name filter is dropped, because each virtual host may have another. */
function queryForAll(whole: Path, asked: RequestOptions['query'] = {}) {
  const { page: _page, page_size: _size, name: _name, use_regex: _isPattern, columns, ...query } = asked;
  if (columns === undefined) return query;
  const home = whole === path`consumers` ? 'queue.vhost' : 'vhost';
  return { ...query, columns: [...new Set([...String(columns).split(','), home])].join() };
}
