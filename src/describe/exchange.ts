import { path } from '../api/management-api.ts';
import { statisticsModeOf } from '../api/overview.ts';
import type { Policy } from '../api/policies.ts';
import { expectList, messageRate } from '../api/shapes.ts';
import type { Binding, Exchange } from '../api/topology.ts';
import { whyNoRates } from '../checks/facts/missing-data.ts';
import { keysFor } from '../queues/policies.ts';
import type { ReadExchange, RouteReader } from '../queues/rules/route-reader.ts';
import type { Envelope } from '../queues/rules/routes.ts';
import { endsOf } from '../queues/rules/trace-route.ts';
import { Gaps } from './gaps.ts';
import { readStatistics } from './queue.ts';
import { policyRows, type Setting, type Source } from './queue-settings.ts';
import { describeRoute, type RouteContext, unknownRoute } from './route.ts';

/** The JSON of `describe-exchange`. Null means unknown if `unknown` has a reason for it. */
export type ExchangeDescription = Awaited<ReturnType<typeof describeExchange>>;

/** Reads all about one exchange, and the route of `message` from it. */
export async function describeExchange(
  context: RouteContext,
  reader: RouteReader,
  { record, type, bindings, alternate }: ReadExchange,
  message: Envelope | undefined,
) {
  const { api, vhost } = reader;
  const { name = '' } = record;
  const gaps = new Gaps(context.reportGap);
  const incomingPath = path`exchanges/${vhost}/${name}/bindings/destination`;
  const [{ rabbitmq: version }, { overview, sampled }, policies, incoming, fallback, route] = await Promise.all([
    context.cluster.version(),
    readStatistics(api, path`exchanges/${vhost}/${name || 'amq.default'}`, gaps, 'incoming'),
    gaps.read('settings', () => reader.policies()),
    name === ''
      ? []
      : gaps.read('bindings in', async () => expectList<Binding>(api, await api.request('GET', incomingPath))),
    alternate === undefined
      ? undefined
      : gaps.read('alternate exchange', async () => [await reader.exchange(alternate)]),
    message && gaps.read('route', () => describeRoute(context, reader, message)),
  ]);
  if (route?.outcome === 'unknown' || gaps.unreported.some(({ subject }) => subject === 'route'))
    gaps.fail(...unknownRoute);
  const hasRates = overview !== undefined && statisticsModeOf(overview) === 'rates';
  if (overview !== undefined && !hasRates) gaps.add('rates', whyNoRates(overview));
  const rate = (counter: string) => (hasRates ? messageRate(sampled, [counter], 'name') : undefined) ?? null;
  const explained = policies && explainExchange(record, policies, version);
  return {
    vhost,
    name,
    type,
    durable: record.durable === true,
    auto_delete: record.auto_delete === true,
    internal: record.internal === true,
    publish_in_rate: rate('publish_in'),
    publish_out_rate: rate('publish_out'),
    settings: explained?.settings ?? null,
    policies: explained?.policies ?? null,
    alternate_exchange:
      alternate === undefined
        ? null
        : {
            name: alternate,
            exists: fallback === undefined ? null : fallback[0] !== undefined,
            type: fallback?.[0]?.type ?? null,
            binding_count: fallback?.[0]?.bindings.length ?? null,
          },
    bindings_in: incoming?.map(endsOf) ?? null,
    bindings_out: bindings.map(endsOf),
    route: route ?? null,
    unknown: gaps.all,
  };
}

/** The record of an exchange names its current policy, and an argument always outranks that policy. */
function explainExchange(
  { name = '', arguments: args = {}, policy }: Exchange,
  all: readonly Policy[],
  version: string,
) {
  const winner = all.find((one) => one.name === policy);
  const policyKeys = keysFor(winner, { name });
  const settings = [...new Set([...Object.keys(args), ...policyKeys])].toSorted().flatMap((key): Setting[] => {
    const sources: Source[] = [];
    // Federation is set only by policies.
    const isOwn = Object.hasOwn(args, key) && !(key.startsWith('federation-') && policyKeys.includes(key));
    if (isOwn) sources.push({ value: args[key], origin: 'argument', policy: null });
    if (policyKeys.includes(key))
      sources.push({ value: winner?.definition?.[key], origin: 'policy', policy: policy ?? null });
    return sources.slice(0, 1).map((first) => ({ key, ...first, overrides: sources.slice(1), ignored_because: null }));
  });
  return { settings, policies: policyRows('policy', all, winner?.name, { name }, version) };
}
