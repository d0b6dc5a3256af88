import type { Fields } from '../../api/definitions.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listParameters } from '../../api/parameters.ts';
import { listPolicies, type PolicyKind } from '../../api/policies.ts';
import { type Queue, queueItems } from '../../api/queues.ts';
import { bindingItems, exchangeItems } from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { NotPermitted } from '../../errors.ts';
import { objectKey } from '../../text/object-key.ts';
import { gainsFeature } from '../../versions/capabilities.ts';
import { refusalRules } from '../../versions/refusals/refusals.ts';
import { entersSpan } from '../../versions/upgrade-path.ts';
import { joinNames, type ListedQueue, queueName } from '../finding.ts';
import { joinQueues } from '../queue-list.ts';

/**
 * Applies `judge` to the objects of these kinds that the user may see. Returns each distinct problem with all its
 * `members`, and a text that names the first `objects`, such as `queue orders in shop`. Lists the queues unless the
 * caller has them in `known`. Throws API errors.
 */
export async function judgeDefinitions<Found extends { readonly problem: string }>(
  api: ManagementApi,
  kinds: readonly LiveKind[],
  judge: (kind: LiveKind, object: Fields) => readonly Found[],
  ignores?: (kind: LiveKind, object: Fields) => boolean,
  known?: KnownQueues,
): Promise<readonly (Found & { readonly objects: string; readonly members: readonly LiveObject[] })[]> {
  const groups = new Map<string, { found: Found; names: string[]; members: LiveObject[] }>();
  for (const kind of kinds) {
    for await (const batch of listed(api, kind, known)) {
      for (const fields of batch) {
        const { vhost = '/', name = '' } = fields;
        // The table refuses the names that the server generates, and would ignore the arguments of such queues.
        const object = kind === 'queues' && name.startsWith('amq.') ? { ...fields, name: `"${name}"` } : { ...fields };
        for (const found of ignores?.(kind, object) ? [] : judge(kind, object)) {
          const group = groups.get(found.problem) ?? { found, names: [], members: [] };
          group.members.push({ kind, vhost, name, fields: { ...fields } });
          group.names.push(`${singular[kind].replace('_', ' ')} ${queueName(vhost, object.name)}`);
          groups.set(found.problem, group);
        }
      }
    }
  }
  return [...groups.values()].map(({ found, names, members }) => ({
    ...found,
    members,
    objects: objectsText(names, members),
  }));
}

/** Many queues share one word, so that their generated names can be folded. */
function objectsText(names: readonly string[], members: readonly LiveObject[]): string {
  const queues = members.flatMap(({ kind, fields }) => (kind === 'queues' ? [fields as ListedQueue] : []));
  if (queues.length < 3) return joinNames(names);
  const others = names.filter((_, index) => members[index]?.kind !== 'queues');
  return [...(others.length > 0 ? [joinNames(others)] : []), `queues ${joinQueues(queues)}`].join(', ');
}

export const singular = {
  queues: 'queue',
  policies: 'policy',
  operator_policies: 'operator_policy',
  bindings: 'binding',
  parameters: 'parameter',
} as const;

export type LiveKind = keyof typeof singular;

export interface LiveObject {
  readonly kind: LiveKind;
  readonly vhost: string;
  readonly name: string;
  readonly fields: Fields;
}

export const queuesAndPolicies: readonly LiveKind[] = ['policies', 'operator_policies', 'queues'];

/** The list of bindings is long, so it is read only for an upgrade that brings a rule for them. */
export function refusableKinds(from: string, to: string): readonly LiveKind[] {
  const limitsBindings = Object.values(refusalRules).some(
    ({ kinds, since }) => kinds.includes('bindings') && since !== undefined && entersSpan({ since }, from, to),
  );
  return limitsBindings || gainsFeature(from, to, 'flag_needs_bound_queues')
    ? [...queuesAndPolicies, 'bindings']
    : queuesAndPolicies;
}

type Listed = { readonly vhost?: string; readonly name?: string };

export type KnownQueues = Promise<readonly Queue[] | undefined>;

async function* listed(api: ManagementApi, kind: LiveKind, known?: KnownQueues): AsyncIterable<readonly Listed[]> {
  if (kind === 'queues') {
    const queues = await known;
    yield* queues ? [queues] : queueItems(api, undefined, ['type', 'durable', 'auto_delete', 'exclusive', 'arguments']);
  } else if (kind === 'parameters') yield await listParameters(api);
  else if (kind !== 'bindings') yield await visiblePolicies(api, kind === 'policies' ? kind : 'operator-policies');
  else {
    const withSourceType = sourceTypeAdder(await collectItems(exchangeItems(api, undefined, ['name', 'type'])));
    for await (const bindings of bindingItems(api, undefined, ['source', 'destination', 'routing_key']))
      yield bindings.map((binding) => ({ ...withSourceType(binding), name: bindingName(binding) }));
  }
}

/** `health` accepts users who may not list policies. */
const visiblePolicies = (api: ManagementApi, kind: PolicyKind) =>
  listPolicies(api, undefined, kind).catch((error: unknown) => {
    if (error instanceof NotPermitted) return [];
    throw error;
  });

/** Returns a function that gives a binding the `source_type` that the table of refusals reads. */
export function sourceTypeAdder(exchanges: readonly Fields[]): (binding: Fields) => Fields {
  const types = new Map(exchanges.map(({ vhost, name, type }) => [objectKey({ vhost, name }), type]));
  return (binding) => ({
    ...binding,
    source_type: types.get(objectKey({ vhost: binding.vhost, name: binding.source })),
  });
}

export const bindingName = ({ source, destination, routing_key: key }: Fields): string =>
  `${key} from ${source} to ${destination}`;
