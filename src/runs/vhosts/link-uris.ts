import type { Parameter } from '../../api/parameters.ts';
import { asRecord } from '../../api/shapes.ts';

/** A login that does not exist. Unlike deleting a shovel, inserting it needs no copy of the other end's password. */
const pausedLogin = 'rabbitctl-migrate-paused:paused@';

/** Returns the virtual host of a URI that has neither host nor user, or only the paused login. */
export function localVhostOf(uri: unknown): string | undefined {
  const match = /^amqps?:\/\/(?:\/([^?]*))?(?:\?.*)?$/.exec(String(uri).replace(`//${pausedLogin}`, '//'));
  if (match === null) return undefined;
  return decoded(match[1] ?? '/');
}

const decoded = (text: string): string =>
  text.replace(/(%[\da-f]{2})+/gi, (bytes) => Buffer.from(bytes.replaceAll('%', ''), 'hex').toString());

export const uriKeys = ['src-uri', 'dest-uri'];

/** True for a shovel or federation upstream that enters the virtual host as this user, with a URI that has no host. */
export function entersAs({ component = '', value }: Parameter, vhost: string, user: string): boolean {
  const enters = (uri: unknown) => {
    const [, login, rest] = /^amqps?:\/\/([^:@/?]*)(?::[^@/?]*)?@(.*)$/.exec(String(uri)) ?? [];
    return login !== undefined && decoded(login) === user && localVhostOf(`amqp://${rest}`) === vhost;
  };
  const uris = [...uriKeys, 'uri'].flatMap((key) => asRecord(value)[key]);
  return /^(shovel|federation-upstream)$/.test(component) && uris.some(enters);
}

/** True for a shovel that cannot be kept out: with the protocol `local` it has a login, but no connection to close. */
export function entersWithoutConnection({ component, value }: Parameter, vhost: string): boolean {
  const settings = asRecord(value);
  const uris = ['src', 'dest'].flatMap((end) =>
    settings[`${end}-protocol`] === 'local' ? settings[`${end}-uri`] : [],
  );
  const enters = (uri: unknown) =>
    localVhostOf(uri) === undefined && localVhostOf(String(uri).replace(/\/\/[^/?]*/, '//')) === vhost;
  return component === 'shovel' && uris.some(enters);
}

/** True for a shovel with `src-exchange`, whose queue is exclusive. Any host in a URI may belong to this cluster. */
export function dropsWhileKeptOut({ component, value }: Parameter, vhost: string): boolean {
  const settings = asRecord(value);
  if (component !== 'shovel' || settings['src-exchange'] === undefined) return false;
  return uriKeys
    .flatMap((key) => settings[key])
    .some((uri) => localVhostOf(String(uri).replace(/\/\/[^/?]*/, '//')) === vhost);
}

/** Returns the hosts of those URIs of a shovel or upstream that name the virtual host. A URI without a host gives ''. */
export function hostsEntering({ component = '', value }: Parameter, vhost: string): readonly string[] {
  if (!/^(shovel|federation-upstream)$/.test(component)) return [];
  return [...uriKeys, 'uri']
    .flatMap((key) => asRecord(value)[key])
    .flatMap((uri) => {
      const [, host, rest = ''] = /^amqps?:\/\/(?:[^/?]*@)?([^/?]*?)(?::\d+)?([/?].*)?$/.exec(String(uri)) ?? [];
      // AMQP 1.0 has the virtual host in the query.
      const named = /[?&]hostname=vhost:([^&]*)/.exec(decoded(rest))?.[1] ?? localVhostOf(`amqp://${rest}`);
      return host !== undefined && named === vhost ? host.toLowerCase() : [];
    });
}

/** Adds the paused login to the URIs of `vhost`, or removes it. */
export function withPause(uri: unknown, vhost: string, paused: boolean): unknown {
  if (Array.isArray(uri)) return uri.map((one) => withPause(one, vhost, paused));
  if (localVhostOf(uri) !== vhost) return uri;
  const original = String(uri).replace(`//${pausedLogin}`, '//');
  return paused ? original.replace('//', `//${pausedLogin}`) : original;
}
