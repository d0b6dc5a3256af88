import type { FederationLink } from '../../api/links.ts';
import type { ManagementApi } from '../../api/management-api.ts';
import { listParameters } from '../../api/parameters.ts';
import { listPolicies } from '../../api/policies.ts';
import { listQueueRecords } from '../../api/queues.ts';
import { exchangeItems } from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { patternMatches } from '../../queues/policies.ts';
import { upstreamsOf } from '../../queues/rules/exchange-links.ts';
import { hasFederationKey } from '../../queues/rules/routes.ts';
import { commandToType, lines } from '../../text/advice.ts';
import { type HealthFinding, type HealthNote, joinTexts, type Outcome, queueName } from '../finding.ts';
import { erlangText } from './texts.ts';

/** An exchange or a queue that a policy federates. */
export interface Federated {
  readonly kind: 'exchange' | 'queue';
  readonly vhost: string;
  readonly name: string;
}

/** A link that is declared and unreported, an object whose policy selects no upstream, or a link without a policy. */
export interface LinkDifference extends Federated {
  readonly what: 'missing' | 'no-upstream' | 'left-over';
  readonly upstream?: string;
  readonly node?: string | undefined;
}

/** Compares the links that the policies ask for with the reported ones. Needs the tag policymaker. Throws API errors. */
export async function compareLinks(
  api: ManagementApi,
  links: readonly FederationLink[],
): Promise<readonly LinkDifference[]> {
  const declared = await listFederated(api);
  const reported = links.map(({ vhost = '', exchange, queue, upstream, node, status }) => ({
    kind: exchange === undefined ? ('queue' as const) : ('exchange' as const),
    vhost,
    name: String(exchange ?? queue),
    upstream: String(upstream),
    node,
    status,
  }));
  const linked = new Set(reported.map((link) => keyOf(link, link.upstream)));
  const federated = new Set(declared.map((one) => keyOf(one)));
  return [
    ...declared.flatMap(({ upstreams, isCertain, ...one }): readonly LinkDifference[] => {
      if (!isCertain) return [];
      if (upstreams.length === 0) return [{ ...one, what: 'no-upstream' }];
      const missing = upstreams.filter((upstream) => !linked.has(keyOf(one, upstream)));
      return missing.map((upstream) => ({ ...one, what: 'missing', upstream }));
    }),
    ...reported
      .filter((link) => link.status === 'running' && !federated.has(keyOf(link)))
      .map((link): LinkDifference => ({ ...link, what: 'left-over' })),
  ];
}

const keyOf = ({ kind, vhost, name }: Federated, upstream = ''): string => [kind, vhost, name, upstream].join('\0');

async function listFederated(api: ManagementApi) {
  const policies = (await listPolicies(api)).filter(({ definition }) => hasFederationKey(definition));
  if (policies.length === 0) return [];
  const hasQueues = policies.some((policy) => policy['apply-to'] !== 'exchanges');
  const [parameters, exchanges, queues] = await Promise.all([
    listParameters(api),
    collectItems(exchangeItems(api, undefined, ['name', 'policy', 'internal'])),
    hasQueues ? listQueueRecords(api, undefined, ['type', 'policy', 'arguments']) : [],
  ]);
  // The broker federates neither the default exchange, nor internal objects, nor other types of queues.
  const objects = [
    ...exchanges.filter(({ name, internal }) => name !== '' && !internal).map((one) => ['exchange', one] as const),
    ...queues
      .filter((one) => ['classic', 'quorum'].includes(one.type ?? '') && !one.arguments?.['x-internal-purpose'])
      .map((one) => ['queue', one] as const),
  ];
  return policies.flatMap(({ vhost = '', name: policy, definition = {} }) => {
    const ofVhost = parameters.filter((one) => one.vhost === vhost);
    const upstreams = [...new Set(upstreamsOf(definition, ofVhost).map(({ upstream }) => upstream))];
    const pattern = definition['federation-upstream-pattern'];
    // Only the broker can match some patterns.
    const isCertain = typeof pattern !== 'string' || upstreams.every((name) => patternMatches(pattern, name));
    return objects
      .filter(([, one]) => one.vhost === vhost && one.policy === policy)
      .map(([kind, { name = '' }]) => ({ kind, vhost, name, upstreams, isCertain }));
  });
}

/** `asked` is a node that runs. */
export function describeLinks(all: readonly LinkDifference[], asked: string): Outcome {
  const describe = (what: LinkDifference['what'], lead: string, advice: (first: LinkDifference) => string) => {
    const some = all.filter((one) => one.what === what);
    const [first] = some;
    if (first === undefined) return [];
    const objects = some.map(({ kind, vhost, name }) => ({ kind, vhost, name }));
    return [
      { check: 'federation' as const, objects, problem: `${lead}: ${joinTexts(some, title)}`, advice: advice(first) },
    ];
  };
  const missing = describe('missing', 'policies ask for links that no node runs', (first) =>
    lines(
      `To start all links of ${first.kind} ${queueName(first.vhost, first.name)} again: ${commandToType('eval', [restart(first)], { node: asked })}`,
      first.kind === 'exchange' &&
        'If the exchange has other links, their restart can lose the messages that wait for them upstream.',
    ),
  );
  const unlinked = describe(
    'no-upstream',
    'these have no link, because their federation policy selects no upstream that exists',
    ({ vhost }) =>
      `Compare the policy with the names of the upstreams: ${commandToType('list_policies', [], { vhost })}\nThis prints passwords: ${commandToType('list_parameters', [], { vhost })}`,
  );
  const leftOver = describe(
    'left-over',
    'links still run, although no policy asks for them',
    (first) => `To stop the first: ${commandToType('eval', [stop(first)], { node: first.node ?? asked })}`,
  );
  return {
    found: missing.map((one): HealthFinding => ({ ...one, level: 'warning' })),
    notChecked: [],
    notes: [...unlinked, ...leftOver].map((one): HealthNote => ({ ...one, level: 'ok' })),
  };
}

const title = ({ kind, vhost, name, upstream }: LinkDifference): string =>
  `${kind} ${queueName(vhost, name)}${upstream === undefined ? '' : ` from upstream ${upstream}`}`;

const resource = ({ kind, vhost, name }: Federated): string =>
  `rabbit_misc:r(${erlangText(vhost)}, ${kind}, ${erlangText(name)})`;

/** Setting the same policy again changes nothing. The stop fails if the object has no links at all. */
const restart = (one: Federated): string =>
  `{ok, X} = rabbit_${one.kind === 'queue' ? 'amqqueue' : 'exchange'}:lookup(${resource(one)}), S = rabbit_federation_${one.kind}_link_sup_sup, catch S:stop_child(X), S:start_child(X).`;

const stop = (one: Federated): string =>
  `S = rabbit_federation_${one.kind}_link_sup_sup, [S:stop_child(X) || {X, _, _, _} <- mirrored_supervisor:which_children(S), element(2, X) =:= ${resource(one)}], rabbit_federation_status:remove_exchange_or_queue(${resource(one)}).`;
