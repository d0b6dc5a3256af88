import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { Manifest } from '../../runs/backup-files/backup-directory.ts';
import { readTexts } from '../../runs/backup-files/read-archive.ts';
import { copyCookie, writeCookie } from '../../runs/membership/join-steps.ts';

export interface CookieHolder {
  readonly member: Member;
  /** SHA-256; undefined if the machine has no cookie. */
  readonly cookie: string | undefined;
  /** Brokers that keep running on the machine, and may read the same file. */
  readonly neighbours: readonly string[];
}

export interface CookiePlan {
  /** Undefined if no machine has a cookie worth keeping. */
  readonly source: CookieHolder | undefined;
  readonly receivers: readonly CookieHolder[];
}

/**
 * Keeps a cookie that other brokers use, or else the one that most machines share. It does not spread the cookie of a
 * single machine, because the one that Erlang generates is weak.
 */
export function planCookies(holders: readonly CookieHolder[]): CookiePlan {
  if (holders.length < 2) return { source: undefined, receivers: [] };
  const copies = ({ cookie }: CookieHolder) => holders.filter((other) => other.cookie === cookie).length;
  const ranked = holders
    .filter(({ cookie }) => cookie !== undefined)
    .toSorted((one, other) => copies(other) - copies(one));
  const source = ranked.find(({ neighbours }) => neighbours.length > 0) ?? ranked.find((one) => copies(one) > 1);
  return { source, receivers: holders.filter(({ cookie }) => source === undefined || cookie !== source.cookie) };
}

export const cookieVerdicts = ({ receivers }: CookiePlan): readonly Verdict[] =>
  receivers
    .filter(({ cookie, neighbours }) => cookie !== undefined && neighbours.length > 0)
    .map(({ member, neighbours }) => ({
      check: 'cookie',
      level: 'blocker',
      node: member.name,
      problem: 'it needs another Erlang cookie, but other brokers on its machine may read the same file',
      separator: '. ',
      advice: `Stop them first: ${neighbours.join(', ')}`,
    }));

export function cookieDetails({ source, receivers }: CookiePlan, { withSecrets }: Manifest): readonly string[] {
  if (receivers.length === 0) return [];
  const fallback = withSecrets ? "the backup's cookie, or a new one if it has none" : 'one new cookie';
  const cookie = source === undefined ? fallback : `the cookie of ${source.member.name}`;
  return [
    `The Erlang cookies differ, so these nodes get ${cookie}: ${receivers.map(({ member }) => member.name).join(', ')}.`,
  ];
}

/** Returns a function that gives the planned cookie to a stopped node. It throws like `copyCookie` and `readArchive`. */
export function cookieWriter(
  { source }: CookiePlan,
  directory: string,
  manifest: Manifest,
): (to: Member) => Promise<void> {
  if (source !== undefined) return (to) => copyCookie({ from: source.member, sha256: source.cookie }, to);
  let cookie: string | undefined;
  return async (to) => {
    cookie ??= (await readSavedCookie(directory, manifest)) ?? randomBytes(32).toString('hex');
    await writeCookie(to, cookie);
  };
}

async function readSavedCookie(directory: string, { withSecrets, nodes }: Manifest): Promise<string | undefined> {
  const data = nodes[0]?.data;
  if (!withSecrets || data === undefined) return undefined;
  const texts = await readTexts(join(directory, data.path), (path) => path.endsWith('/.erlang.cookie'));
  return texts.get('/var/lib/rabbitmq/.erlang.cookie') ?? [...texts.values()][0];
}
