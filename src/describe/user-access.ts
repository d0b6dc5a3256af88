// What the broker answers when a user names a queue or exchange (rabbit_access_control, rabbit_auth_backend_internal).

import { type ManagementApi, path } from '../api/management-api.ts';
import { getEffectiveConfiguration } from '../api/nodes.ts';
import type { Permission, TopicPermission } from '../api/permissions.ts';
import { asRecord } from '../api/shapes.ts';
import { checkVhost } from '../api/vhosts.ts';
import { NotFound } from '../errors.ts';
import { shownName } from '../format/visible.ts';
import { permits } from '../queues/rules/entrance.ts';
import { type AuthBackend, authBackends, cacheBackend, isInternalBackend } from '../versions/auth-backends.ts';
import { settingsOfTerms } from '../versions/config-settings.ts';
import type { Gaps } from './gaps.ts';

export interface Resource {
  readonly vhost: string;
  readonly kind: 'queue' | 'exchange';
  readonly name: string;
  readonly routing_key: string | null;
}

/** Its lists are undefined if they are unknown. */
interface StoredUser {
  readonly name: string;
  readonly hasPassword: boolean | null;
  readonly permissions: readonly Permission[] | undefined;
  readonly topics: readonly TopicPermission[] | undefined;
}

type Verdict = readonly [verdict: 'allowed' | 'refused' | 'depends' | null, reason: string];

export const rights = ['configure', 'write', 'read'] as const;
type Right = (typeof rights)[number];

/** Judges the three permissions. An unknown verdict is null, and a gap. Throws DataError for a missing virtual host. */
export async function judgeAccess(api: ManagementApi, gaps: Gaps, user: StoredUser, resource: Resource) {
  const { vhost, kind, name } = resource;
  const own = user.permissions?.find((one) => one.vhost === vhost);
  const listed = user.topics?.find((one) => kind === 'exchange' && one.vhost === vhost && one.exchange === name);
  const [backends, type] = await Promise.all([
    gaps.read('auth_backends', async () => authBackends(settingsOfTerms(await getEffectiveConfiguration(api)))),
    listed && gaps.read('the type of the exchange', () => exchangeType(api, resource)),
    own ?? (user.permissions && checkVhost(api, vhost)),
  ]);
  const topic = type === undefined || type === 'topic' ? listed : undefined;
  const others = otherDeciders(backends ?? [], user);
  const verdictOn = (right: Right): Verdict => {
    if (kind === 'exchange' && name === 'amq.default' && right !== 'write')
      return ['refused', 'no user may declare, delete or bind the default exchange'];
    if (!backends?.length) return [null, 'the setting auth_backends cannot be read'];
    if (others.length > 0)
      return [null, `the backend ${others.join(' or ')} may decide instead of the stored patterns`];
    if (user.permissions === undefined) return [null, 'the permissions are unknown'];
    if (own === undefined) return ['refused', 'the user has no permissions in this virtual host'];
    const byName = verdictOf(own[right], 'pattern', name);
    if (byName[0] !== 'allowed' || kind === 'queue' || right === 'configure') return byName;
    if (user.topics === undefined) return [null, 'the topic permissions are unknown'];
    if (topic === undefined) return byName;
    const [verdict, reason] = verdictOnKey(topic[right], user.name, resource);
    if (type === undefined && verdict !== 'allowed') return [null, 'a topic permission may apply to this exchange'];
    return [verdict, `${byName[1]}, ${verdict === 'allowed' ? 'and' : 'but'} ${reason}`];
  };
  const judge = (right: Right) => {
    const [verdict, reason] = verdictOn(right);
    const topicPattern = right === 'configure' ? undefined : topic?.[right];
    return { verdict, pattern: own?.[right] ?? null, topic_pattern: topicPattern ?? null, reason };
  };
  const verdicts = { configure: judge('configure'), write: judge('write'), read: judge('read') };
  const unknown = rights.filter((right) => verdicts[right].verdict === null);
  for (const [reason, same] of Map.groupBy(unknown, (right) => verdicts[right].reason))
    gaps.fail(`the verdict on ${same.join(', ')}`, reason);
  const names = backends?.flatMap(({ authenticator, authorisers }) => [authenticator, ...authorisers]);
  return { ...resource, auth_backends: names ? [...new Set(names.map(shortName))] : null, ...verdicts };
}

/** Topic permissions apply only to topic exchanges. One that does not exist yet is taken for such. */
async function exchangeType(api: ManagementApi, { vhost, name }: Resource): Promise<unknown> {
  try {
    return asRecord(await api.request('GET', path`exchanges/${vhost}/${name}`, { query: { disable_stats: true } }))
      .type;
  } catch (error) {
    if (error instanceof NotFound) return 'topic';
    throw error;
  }
}

/** The backends besides the internal one that may authorise a login with the user's stored password, or any login if it has none. */
function otherDeciders(backends: readonly AuthBackend[], { hasPassword }: StoredUser): readonly string[] {
  const at = hasPassword
    ? backends.findIndex(({ authenticator }) => authenticator === 'rabbit_auth_backend_internal')
    : -1;
  // OAuth 2 accepts only tokens.
  const tried =
    at === -1 ? backends : backends.slice(0, at + 1).filter((one) => shortName(one.authenticator) !== 'oauth2');
  const all = new Set(tried.flatMap(({ authorisers }) => authorisers));
  return [...all].filter((backend) => !isInternalBackend(backend) && backend !== cacheBackend).map(shortName);
}

const shortName = (backend: string): string => backend.replace(/^rabbit_auth_backend_/, '');

/** `readings` are what the broker may make of the pattern. */
function verdictOf(pattern: string | undefined, title: string, subject: string, readings = [pattern]): Verdict {
  if (pattern === undefined) return [null, `the server does not show the ${title}`];
  const named = `the ${pattern === '' ? `empty ${title}` : `${title} ${shownName(pattern)}`}`;
  const [matches, ...others] = new Set(readings.map((reading) => permits(reading, subject)));
  if (matches === undefined || others.length > 0) return [null, `only the broker can evaluate ${named}`];
  const what = title === 'pattern' ? '' : ' the routing key';
  return matches ? ['allowed', `${named} matches${what}`] : ['refused', `${named} does not match${what}`];
}

function verdictOnKey(pattern: string | undefined, username: string, { vhost, routing_key: key }: Resource): Verdict {
  if (key === null && pattern !== undefined)
    return [
      'depends',
      `the routing key must match the topic pattern ${shownName(pattern)}; test one with --routing-key`,
    ];
  // New versions escape the values, and refuse wildcards in them. Such a variable stays, like MQTT's {client_id}, and cannot be evaluated.
  const expanded = (prepare: (value: string) => string) =>
    pattern?.replace(/\{(username|vhost)\}/g, (variable, which) => {
      const value = which === 'vhost' ? vhost : username;
      return /[*#]/.test(value) ? variable : prepare(value);
    });
  const readings = [expanded(String), expanded((value) => value.replace(/[\\^$.|?+()[\]{}]/g, '\\$&'))];
  return verdictOf(pattern, 'topic pattern', key ?? '', readings);
}
