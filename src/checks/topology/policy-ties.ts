import { isDeepStrictEqual } from 'node:util';
import type { ManagementApi } from '../../api/management-api.ts';
import { listPolicies, type Policy, type PolicyKind } from '../../api/policies.ts';
import { type Queue, queueItems } from '../../api/queues.ts';
import { exchangeItems } from '../../api/topology.ts';
import { CliError, Interrupted, NotOverHttp } from '../../errors.ts';
import { type PolicyTarget, patternMatches, policiesThatMatch } from '../../queues/policies.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { type HealthNote, joinNames, queueName, type Subject } from '../finding.ts';
import { type IdlePolicy, idleNotes, visitIdle } from './idle-policies.ts';

/** Queues and exchanges may share a name, so a note also says the kind. */
export const noteNames = (objects: readonly Subject[]): readonly string[] =>
  objects.map(({ kind, vhost, name }) => `${kind} ${queueName(vhost, name)}`);

/** Policies of one kind in one virtual host. Only these compete for an object. */
interface Rivals {
  readonly kind: PolicyKind;
  readonly policies: readonly Policy[];
  /** The objects by the policies that share the highest priority for them, and by the one that applies. */
  readonly ties: Map<
    string,
    { readonly tied: readonly Policy[]; readonly objects: Subject[]; readonly applied: string | undefined }
  >;
}

/**
 * Finds queues and exchanges for which several policies have the highest priority. RabbitMQ applies one of them, and
 * does not define which. Also finds policies that apply to nothing; What cannot be compared becomes a note as
 * well. `listed` has all queues with their policies, if the caller has read them.
 */
export async function findPolicyTies(
  api: ManagementApi,
  version: string,
  listed: readonly Queue[] | undefined,
): Promise<readonly HealthNote[]> {
  try {
    return await comparePolicies(api, version, listed);
  } catch (error) {
    if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
    const advice = 'Try again, or omit this comparison with --skip policies.';
    return [{ check: 'policies', level: 'ok', problem: `priorities were not compared: ${error.message}`, advice }];
  }
}

async function comparePolicies(
  api: ManagementApi,
  version: string,
  listed: readonly Queue[] | undefined,
): Promise<readonly HealthNote[]> {
  const { rivals, idle } = await suspectsByVhost(api, policiesOf(listed ?? []));
  if (rivals.size + idle.size === 0) return [];
  const unknown = new Set<Subject>();
  const visit = (vhost: string, target: PolicyTarget, has: { policy?: unknown; operator_policy?: unknown }) => {
    const isQueue = target.queueType !== undefined;
    const object = { kind: isQueue ? 'queue' : 'exchange', vhost, name: target.name } as const;
    if (target.name !== '') visitIdle(idle.get(vhost) ?? new Set(), target, version);
    for (const { kind, policies, ties } of rivals.get(vhost) ?? []) {
      if (!isQueue && (kind === 'operator-policies' || target.name === '')) continue;
      const tied = highest(policies, target, version);
      if (tied === undefined) unknown.add(object);
      if (tied === undefined || tied.length < 2) continue;
      const applied = tied.find(({ name }) => name === (kind === 'policies' ? has.policy : has.operator_policy))?.name;
      const key = JSON.stringify([applied, ...tied.map((policy) => policy.name)]);
      const tie = ties.get(key) ?? { tied, objects: [], applied };
      tie.objects.push(object);
      ties.set(key, tie);
    }
  };
  for await (const queues of listed ? [listed] : queueItems(api, undefined, ['type', 'policy', 'operator_policy']))
    for (const { vhost = '', name = '', type = '', ...has } of queues) visit(vhost, { name, queueType: type }, has);
  for await (const exchanges of exchangeItems(api, undefined, ['name', 'policy']))
    for (const { vhost = '', name = '', policy } of exchanges) visit(vhost, { name }, { policy });
  const notes = [...rivals.values()]
    .flat()
    .flatMap(({ kind, ties }) =>
      [...ties.values()].map(({ tied, objects, applied }) => tieNote(kind, tied, objects, applied)),
    );
  const unused = idleNotes([...idle.values()].flatMap((some) => [...some]));
  return [...notes, ...unused, ...(unknown.size === 0 ? [] : [unknownNote([...unknown])])];
}

function policiesOf(queues: readonly Queue[]): ReadonlySet<string> {
  const inUse = new Set<string>();
  for (const { vhost, policy, operator_policy: operator } of queues) {
    if (policy) inUse.add(policyKey('policies', vhost, policy));
    if (operator) inUse.add(policyKey('operator-policies', vhost, operator));
  }
  return inUse;
}

const policyKey = (kind: PolicyKind, vhost = '', name = ''): string => `${kind}\0${vhost}\0${name}`;

/** Omits the policies that are in use and have their own priority, so that most clusters need no list of objects. */
async function suspectsByVhost(api: ManagementApi, inUse: ReadonlySet<string>) {
  const rivals = new Map<string, readonly Rivals[]>();
  const idle = new Map<string, Set<IdlePolicy>>();
  const kinds = ['policies', 'operator-policies'] as const;
  const lists = await Promise.all(kinds.map(async (kind) => ({ kind, all: await listPolicies(api, undefined, kind) })));
  for (const { kind, all } of lists) {
    const byVhost = Map.groupBy(all, ({ vhost }) => vhost ?? '');
    for (const [vhost, policies] of byVhost) {
      if (sharePriority(policies))
        rivals.set(vhost, [...(rivals.get(vhost) ?? []), { kind, policies, ties: new Map() }]);
      for (const policy of policies.filter(({ name }) => !inUse.has(policyKey(kind, vhost, name))))
        idle.set(vhost, (idle.get(vhost) ?? new Set<IdlePolicy>()).add({ kind, policy, rivals: policies }));
    }
  }
  return { rivals, idle };
}

const sharePriority = (policies: readonly Policy[]): boolean =>
  new Set(policies.map(({ priority = 0 }) => priority)).size < policies.length;

/** The matching policies of the highest priority; empty if no tie is possible, undefined if only the broker knows. */
function highest(policies: readonly Policy[], target: PolicyTarget, version: string): readonly Policy[] | undefined {
  const candidates = policies.filter(({ pattern = '' }) => patternMatches(pattern, target.name) !== false);
  if (!sharePriority(candidates)) return [];
  try {
    const matching = policiesThatMatch(candidates, target, version);
    return matching.filter(({ priority }) => priority === matching[0]?.priority);
  } catch (error) {
    if (error instanceof NotOverHttp) return undefined;
    throw error;
  }
}

function tieNote(kind: PolicyKind, tied: readonly Policy[], objects: readonly Subject[], applied?: string): HealthNote {
  const policies = tied.map(({ name = '' }) => name).toSorted();
  const { vhost, priority = 0 } = tied[0] ?? {};
  const operator = kind === 'operator-policies';
  const raise = (name: string) =>
    `To prefer ${name}: ${commandToType('update_policy', [name], { vhost, operator, priority: String(priority + 1) })}`;
  const inForce = tied.find(({ name }) => name === applied)?.definition ?? {};
  const losses = tied.flatMap(({ name, definition = {} }) => {
    const lost = Object.entries(definition).filter(([key, value]) => !isDeepStrictEqual(value, inForce[key]));
    return lost.length === 0
      ? []
      : [`These keys of ${name} have no effect there: ${lost.map(([key]) => key).join(', ')}.`];
  });
  return {
    check: 'policies',
    level: 'ok',
    objects,
    problem: `the ${operator ? 'operator ' : ''}policies ${joinNames(policies)} have priority ${priority} and match ${joinNames(noteNames(objects))}`,
    advice: lines(
      'Only one of them applies, and RabbitMQ does not define which.',
      applied !== undefined && [`At present, ${applied} applies.`, ...losses].join(' '),
      'Merge them, or raise the priority of the one that you want. It then wins wherever its pattern matches.',
      ...policies.slice(0, 5).map(raise),
    ),
  };
}

const unknownNote = (objects: readonly Subject[]): HealthNote => ({
  check: 'policies',
  level: 'ok',
  objects,
  problem: `policies of equal priority may match ${joinNames(noteNames(objects))}; only the broker can match their keys or patterns`,
  advice: `Ask the broker which policies match a queue: ${commandToType('list_policies_that_match', ['QUEUE'], { vhost: 'VHOST' })}`,
});
