import type { Setting } from './config-settings.ts';

/** An entry of `auth_backends`. A login uses the first entry that authenticates it. Access then needs every authoriser of that entry. */
export interface AuthBackend {
  readonly authenticator: string;
  readonly authorisers: readonly string[];
}

/** Reads the entries from a node's environment. The cache is followed by the backends behind it. Empty if it has none. */
export function authBackends(settings: readonly Setting[]): readonly AuthBackend[] {
  const entriesOf = (key: string): readonly AuthBackend[] =>
    (settings.find(({ name }) => name === key)?.value.match(/\{[^}]*\}|\w+/g) ?? []).map((entry) => {
      // In {A, B}, A authenticates and only B authorises.
      const [authenticator = '', ...others] = entry.match(/\w+/g) ?? [];
      return { authenticator, authorisers: others.length === 0 ? [authenticator] : others };
    });
  const [cached] = entriesOf('rabbitmq_auth_backend_cache.cached_backend');
  return entriesOf('rabbit.auth_backends').map(({ authenticator, authorisers }) => ({
    authenticator: authenticator === cacheBackend ? (cached?.authenticator ?? authenticator) : authenticator,
    authorisers: authorisers.flatMap((one) => (one === cacheBackend ? [one, ...(cached?.authorisers ?? [])] : one)),
  }));
}

export const cacheBackend = 'rabbit_auth_backend_cache';

/** True for the backends that use the stored users and permissions, which includes `internal_loopback`. */
export const isInternalBackend = (backend: string): boolean => backend.startsWith('rabbit_auth_backend_internal');
