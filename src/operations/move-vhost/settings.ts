// Compares the limits, topic permissions and policies of two sides. The source of a move remembers those that it has
// handed over, so the way back can tell what was removed since from what the cluster has of its own.

import { createHash } from 'node:crypto';
import type { PolicyKind } from '../../api/policies.ts';
import { canonicalJson } from '../../definitions/defined-objects.ts';
import { isProviderPolicyName } from '../../definitions/own-objects.ts';
import { withDefaults } from '../../queues/quorum/policies.ts';
import { hasFeature } from '../../versions/capabilities.ts';
import type { Definitions } from './definitions.ts';

export interface Setting {
  readonly kind: PolicyKind | 'limit' | 'user-limit' | 'topic-permission';
  /** Of the policy, the limit or the exchange. */
  readonly name: string;
  readonly user?: string;
  /** In a change, undefined removes the setting. */
  readonly value: unknown;
}

export function compareSettings(
  source: Definitions,
  target: Definitions,
  users: ReadonlySet<string | undefined>,
  isRefused: (setting: Setting) => boolean,
) {
  const isHosted = source.isHosted || target.isHosted;
  const [wanted, present] = [settingsOf(source, users, isHosted), settingsOf(target, users, isHosted)];
  const differences = [...new Map([...present, ...wanted])].flatMap(([id, setting]) => {
    const [value, old] = [wanted.get(id)?.value, present.get(id)];
    // The limit -1 is the same as none. Policies that the source has are compared by their effect, elsewhere.
    if (canonicalJson(value ?? -1) === canonicalJson(old?.value ?? -1) || (value && isPolicy(setting))) return [];
    const isOurs = old !== undefined && target.handedOver?.has(fingerprintOf(old)) === true;
    // The limits of a user hold in all virtual hosts.
    const isCopied =
      setting.kind === 'user-limit'
        ? hasFeature(target.version, 'user_limits') && !target.usersElsewhere?.has(setting.user) && (!old || isOurs)
        : value === undefined
          ? isOurs
          : !isRefused(setting);
    return { ...setting, value, replaces: old !== undefined, isCopied };
  });
  const kept = differences.filter(({ isCopied }) => !isCopied);
  const keptIds = new Set(kept.map(settingText));
  return {
    changes: differences.filter(({ isCopied }) => isCopied),
    /** These stay different. */
    kept,
    shared: [...wanted.values()].filter((one) => !keptIds.has(settingText(one))),
  };
}

export const isPolicy = ({ kind }: Setting): boolean => kind === 'policies' || kind === 'operator-policies';

export const settingText = ({ kind, name, user }: Omit<Setting, 'value'>): string =>
  ({
    policies: `policy ${name}`,
    'operator-policies': `operator policy ${name}`,
    limit: `limit ${name} of the virtual host`,
    'user-limit': `limit ${name} of user ${user}`,
    'topic-permission': `topic permission of ${user} on ${name}`,
  })[kind];

export const fingerprintOf = (setting: Setting): string =>
  createHash('sha256')
    .update(canonicalJson([setting.kind, setting.name, setting.user ?? '', setting.value]))
    .digest('base64url')
    .slice(0, 8);

function settingsOf(side: Definitions, users: ReadonlySet<string | undefined>, isHosted: boolean) {
  const policies = (kind: PolicyKind, all: Definitions['policies']) =>
    all
      .map(withDefaults)
      .flatMap((value) => (isProviderPolicyName(value.name) ? [] : { kind, name: value.name, value }));
  const all: readonly Setting[] = [
    ...policies('policies', side.policies),
    ...policies('operator-policies', isHosted ? [] : side.operatorPolicies),
    ...Object.entries(side.limits)
      .filter(([name, value]) => name !== 'max-connections' || value !== 0)
      .map(([name, value]) => ({ kind: 'limit' as const, name, value })),
    ...[...users].flatMap((user = '') =>
      Object.entries({ ...side.userLimits.get(user) }).map(
        ([name, value]) => ({ kind: 'user-limit', name, user, value }) as const,
      ),
    ),
    ...side.topicPermissions.flatMap(({ user, exchange: name, write, read }) =>
      users.has(user) ? { kind: 'topic-permission' as const, name, user, value: { write, read } } : [],
    ),
  ];
  return new Map(all.map((one) => [JSON.stringify([one.kind, one.name, one.user]), one]));
}
