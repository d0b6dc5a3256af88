import type { Fields } from '../api/definitions.ts';
import { given } from '../api/given.ts';
import { printJson } from '../api/json.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { getPolicy, listPolicies, type Policy, type PolicyKind, policyBody, putPolicy } from '../api/policies.ts';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../api/refusals.ts';
import { mapSideBySide } from '../async/side-by-side.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { withClusterWideLists } from '../cluster/cluster-wide-lists.ts';
import { hiddenVhostsGap } from '../cluster/visibility.ts';
import { CheckFailed, DataError, NotFound } from '../errors.ts';
import { visible } from '../format/visible.ts';
import { commandToType } from '../text/advice.ts';
import { nearest } from '../text/nearest.ts';
import { nearestPolicyKey, policyKeys } from '../versions/refusals/accepted-keys.ts';
import { findRefusals } from '../versions/refusals/refusals.ts';
import { refusalsText } from './import-obstacles.ts';
import { fetchBroker } from './import-preview.ts';
import { type Effect, findEffects, idleKeyLines, subjectOf } from './policy-effects.ts';
import type { PolicyWrite } from './policy-losses.ts';
import { fewVhosts } from './queue-contents.ts';

export interface PolicyEdit {
  readonly kind: PolicyKind;
  /** Undefined for all virtual hosts. */
  readonly vhost: string | undefined;
  /** Either this or `pattern` selects the policies. */
  readonly name: string | undefined;
  readonly pattern: RegExp | undefined;
  readonly set: readonly (readonly [key: string, value: unknown])[];
  readonly unset: readonly string[];
  readonly priority: number | undefined;
}

export interface PolicyUpdate {
  readonly vhost: string;
  readonly name: string;
  /** `"limit" in shop`. */
  readonly shown: string;
  /** Only the keys that change, and `priority` if it does. */
  readonly before: Fields;
  readonly after: Fields;
  /** Throws CheckFailed if the policy is no longer the one that was read, and DataError if the server refuses it. */
  apply(): Promise<void>;
}

interface PolicyPlan {
  /** Omits the policies that already have the wanted values. */
  readonly updates: readonly PolicyUpdate[];
  /** True if some queues get another policy, because their type supports only the old or only the new keys. */
  readonly changesReach: boolean;
  readonly writes: readonly PolicyWrite[];
}

type Note = (line: string) => void;
type StoredPolicy = Required<Policy>;

/** Reads the policies and checks every update, changing nothing. Throws DataError if one would be refused. */
export async function planPolicyUpdates(
  cluster: Pick<Cluster, 'api' | 'version'>,
  note: Note,
  edit: PolicyEdit,
): Promise<PolicyPlan> {
  const { api } = cluster;
  const all = await readPolicies(api, edit);
  const selected = all.filter(({ name }) => name === edit.name || edit.pattern?.test(name));
  if (selected.length === 0 && edit.name !== undefined) throw noSuchPolicy(edit.name, edit, all);
  const changed = new Map(
    selected.map((old) => [old, edited(old, edit)] as const).filter(([old, next]) => differ(old, next)),
  );
  for (const key of edit.unset) {
    const present = selected.flatMap(({ definition }) => Object.keys(definition));
    const meant = policyKeys.has(key) ? undefined : nearestPolicyKey(key);
    if (selected.length > 0 && !present.includes(key))
      note(visible(`No selected ${nounOf(edit)} has the key ${key}.${meant ? ` Did you mean ${meant}?` : ''}`));
  }
  if (changed.size === 0) {
    if (selected.length > 0) note('Nothing needs to change.');
    return { updates: [], changesReach: false, writes: [] };
  }
  const { rabbitmq } = await cluster.version();
  await requireAccepted(api, [...changed.values()], edit, rabbitmq, note);
  const vhosts = [...new Set([...changed.keys()].map((policy) => policy.vhost))];
  const lists = vhosts.length > fewVhosts ? withClusterWideLists(api) : api;
  const byVhost = Map.groupBy(all, ({ vhost }) => vhost);
  const compared = await mapSideBySide(vhosts, async (vhost) => {
    const before = byVhost.get(vhost) ?? [];
    const after = before.map((policy) => changed.get(policy) ?? policy);
    const change = { vhost, kind: edit.kind, before, after };
    // Other values alone change neither who has a policy nor its keys.
    const isReshaped = after.some((policy, at) => shapeOf(policy) !== shapeOf(before[at] ?? policy));
    const found = isReshaped || edit.set.length > 0 ? await findEffects(lists, change, rabbitmq) : [];
    return { vhost, isReshaped, found };
  });
  const effects: Effect[] = [];
  for (const { vhost, isReshaped, found } of compared) {
    const keys = edit.set.map(([key]) => key);
    for (const line of idleKeyLines(found, vhost, keys)) note(visible(line));
    for (const effect of isReshaped ? found : []) {
      if (effect.switches === false) continue;
      effects.push(effect);
      note(visible(`Warning: ${subjectOf(effect, vhost)} ${effect.text}.`));
    }
  }
  const writes = [...changed.values()].map((policy) => ({
    kind: edit.kind,
    vhost: policy.vhost,
    name: policy.name,
    policy,
    endedKeys: edit.unset,
  }));
  return {
    updates: [...changed].map(([old, next]) => updateOf(api, edit.kind, old, next)),
    changesReach: effects.some(({ displaces }) => displaces),
    writes,
  };
}

const shapeOf = ({ definition, priority }: StoredPolicy): string =>
  [priority, ...Object.keys(definition).toSorted()].join();

async function readPolicies(api: ManagementApi, { vhost, kind }: PolicyEdit) {
  if (vhost !== undefined) return (await mapNotFound(listPolicies(api, vhost, kind), noSuchVhost(vhost))).map(stored);
  const [policies, gap] = await Promise.all([listPolicies(api, undefined, kind), hiddenVhostsGap(api)]);
  if (gap !== undefined)
    throw Object.assign(gap, { hint: `${gap.hint}\nNothing was changed. To update one virtual host, use -p.` });
  return policies.map(stored);
}

function stored(read: Policy): StoredPolicy {
  const policy = given('policy', read);
  return { vhost: policy.vhost ?? '', name: policy.name, ...policyBody(policy) };
}

function edited(policy: StoredPolicy, { set, unset, priority = policy.priority }: PolicyEdit): StoredPolicy {
  const kept = Object.entries(policy.definition).filter(([key]) => !unset.includes(key));
  return { ...policy, priority, definition: Object.fromEntries([...kept, ...set]) };
}

const valuesOf = ({ definition, priority }: StoredPolicy): Fields => ({ ...definition, priority });

/** The values of `policy` that `other` lacks or has differently. */
const onlyIn = (policy: StoredPolicy, other: StoredPolicy): Fields =>
  Object.fromEntries(
    Object.entries(valuesOf(policy)).filter(([key, value]) => printJson(value) !== printJson(valuesOf(other)[key])),
  );

const differ = (one: StoredPolicy, other: StoredPolicy): boolean =>
  Object.keys({ ...onlyIn(one, other), ...onlyIn(other, one) }).length > 0;

function updateOf(api: ManagementApi, kind: PolicyKind, old: StoredPolicy, next: StoredPolicy): PolicyUpdate {
  const { vhost, name, ...body } = next;
  // The API has no conditional write. This check covers the time that the user takes to confirm.
  const apply = async () => {
    const current = await getPolicy(api, vhost, name, kind).then(stored, (error: unknown) => {
      if (error instanceof NotFound) return undefined;
      throw error;
    });
    if (!current || differ(current, old) || current.pattern !== old.pattern || current['apply-to'] !== old['apply-to'])
      throw new CheckFailed('another client has changed or removed it', { hint: 'Run the command again.' });
    await withRefusalExitCode(putPolicy(api, vhost, name, body, kind));
  };
  return { vhost, name, shown: shownOf(old), before: onlyIn(old, next), after: onlyIn(next, old), apply };
}

/** Checks all policies before the first write, so that a wrong value does not leave some of them changed. */
async function requireAccepted(
  api: ManagementApi,
  policies: readonly StoredPolicy[],
  edit: PolicyEdit,
  version: string,
  note: Note,
): Promise<void> {
  const isOperator = edit.kind === 'operator-policies';
  const broker = await fetchBroker(api, version);
  const reasons = policies.flatMap((policy) => {
    const { vhost, name, definition } = policy;
    if (Object.keys(definition).length === 0) {
      const clear = isOperator
        ? commandToType('clear_operator_policy', [name], { vhost })
        : commandToType('clear_policy', [name], { vhost });
      return [`${shownOf(policy)}: it would have no keys. To remove it: ${clear}`];
    }
    const refusals = findRefusals(isOperator ? 'operator_policies' : 'policies', policy, broker);
    if (refusals.length === 0) return [];
    const reason = `${shownOf(policy)}: ${refusalsText(refusals)}`;
    if (refusals.some(({ effect }) => effect === 'refused')) return [reason];
    note(visible(`Warning: RabbitMQ ${version} may refuse ${reason}`));
    return [];
  });
  if (reasons.length === 0) return;
  const subject = reasons.length === 1 ? `the ${nounOf(edit)}` : `${reasons.length} of the policies`;
  throw new DataError(`RabbitMQ ${version} would refuse ${subject}, so nothing was changed`, {
    hint: reasons.map(visible).join('\n'),
    exitCode: 69,
  });
}

function noSuchPolicy(name: string, edit: PolicyEdit, all: readonly StoredPolicy[]): DataError {
  const { vhost, kind } = edit;
  const similar = nearest(name, [...new Set(all.map((policy) => policy.name))]);
  const options = { vhost, 'all-vhosts': vhost === undefined };
  const list =
    kind === 'policies'
      ? commandToType('list_policies', [], options)
      : commandToType('list_operator_policies', [], options);
  const place = vhost === undefined ? 'any virtual host' : `virtual host "${vhost}"`;
  return new DataError(`There is no ${nounOf(edit)} "${name}" in ${place}`, {
    hint: `${similar === undefined ? '' : `Did you mean ${visible(similar)}? `}To list them: ${list}`,
  });
}

const nounOf = ({ kind }: PolicyEdit): string => (kind === 'policies' ? 'policy' : 'operator policy');

const shownOf = ({ vhost, name }: StoredPolicy): string => `${JSON.stringify(name)} in ${vhost}`;
