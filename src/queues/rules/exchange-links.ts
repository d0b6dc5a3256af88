import type { ManagementApi } from '../../api/management-api.ts';
import { listParameters, type Parameter } from '../../api/parameters.ts';
import type { Policy } from '../../api/policies.ts';
import { asRecord } from '../../api/shapes.ts';
import { exchangeItems } from '../../api/topology.ts';
import { collectItems } from '../../async/items.ts';
import { patternMatches } from '../policies.ts';
import { hasFederationKey } from './routes.ts';

/** The link between a federated exchange and one of its upstreams. It holds no URI, because that has a password. */
export interface ExchangeLink {
  readonly vhost: string;
  readonly exchange: string;
  readonly upstream: string;
  /** The policy that federates the exchange. */
  readonly policy: string;
  /** Otherwise the link deletes its upstream queue, with the messages in it, whenever it ends in good order. */
  readonly keepsQueue: boolean;
  /** The upstream set whose own resource-cleanup-mode outranks that of the upstream. */
  readonly modeFromSet?: string | undefined;
}

export const cleanupKey = 'resource-cleanup-mode';

export const appliesToExchanges = (policy: Policy): boolean =>
  ['all', 'exchanges'].includes(policy['apply-to'] ?? 'all');

const federatesExchanges = (policy: Policy): boolean =>
  hasFederationKey(policy.definition) && appliesToExchanges(policy);

/** Lists the links that these policies ask for, whether they run or not. Throws API errors. */
export async function listExchangeLinks(api: ManagementApi, all: readonly Policy[]): Promise<readonly ExchangeLink[]> {
  const policies = all.filter(federatesExchanges);
  if (policies.length === 0) return [];
  const [exchanges, parameters] = await Promise.all([
    collectItems(exchangeItems(api, undefined, ['vhost', 'name', 'policy', 'internal'])),
    listParameters(api),
  ]);
  return policies.flatMap(({ vhost = '', name: policy = '', definition = {} }) => {
    const upstreams = upstreamsOf(
      definition,
      parameters.filter((one) => one.vhost === vhost),
    );
    // The broker federates neither the default exchange nor an internal one.
    return exchanges
      .filter((one) => one.vhost === vhost && one.policy === policy && one.name !== '' && !one.internal)
      .flatMap(({ name: exchange = '' }) => upstreams.map((upstream) => ({ vhost, exchange, policy, ...upstream })));
  });
}

/** The upstreams that a policy selects among the parameters of its virtual host. */
export function upstreamsOf(definition: Readonly<Record<string, unknown>>, parameters: readonly Parameter[]) {
  const {
    'federation-upstream': only,
    'federation-upstream-set': set,
    'federation-upstream-pattern': pattern,
  } = definition;
  const members = parameters.find((one) => one.component === 'federation-upstream-set' && one.name === set)?.value;
  return parameters.flatMap(({ component, name: upstream = '', value }) => {
    if (component !== 'federation-upstream') return [];
    const isChosen =
      upstream === only ||
      set === 'all' ||
      (typeof pattern === 'string' && patternMatches(pattern, upstream) !== false);
    const entries = isChosen ? [{ upstream }] : [members].flat();
    return entries
      .map(asRecord)
      .filter((entry) => entry.upstream === upstream)
      .map(({ [cleanupKey]: ofSet }) => ({
        upstream,
        keepsQueue: (ofSet ?? asRecord(value)[cleanupKey]) === 'never',
        modeFromSet: ofSet === undefined ? undefined : String(set),
      }));
  });
}
