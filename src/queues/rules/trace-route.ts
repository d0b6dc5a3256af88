import type { Binding } from '../../api/topology.ts';
import { mapSideBySide } from '../../async/side-by-side.ts';
import type { ReadExchange, RouteReader } from './route-reader.ts';
import { type Envelope, isPredictable, matchesMessage, routingKeysOf } from './routes.ts';

/** One move of a message, from an exchange to a queue or another exchange. */
export interface Hop extends ReturnType<typeof endsOf> {
  readonly via: 'binding' | 'alternate' | 'queue-name' | 'unlisted-binding';
  /** `broken`: the binding is listed and matches, but the broker's router does not follow it. */
  readonly state: 'routes' | 'possible' | 'broken';
}

/** An exchange that a message reaches or may reach. `found` is undefined if it does not exist. */
export interface Step {
  readonly name: string;
  readonly found: ReadExchange | undefined;
  readonly hops: readonly Hop[];
  /** Not even its bindings limit where it sends the message. */
  readonly isOpaque: boolean;
}

/** Where the broker's router sends the message from each exchange, apart from alternate exchanges. */
export type Routed = ReadonlyMap<string, readonly Binding[]>;

/** Follows a message from its exchange, which is the first step. What is `routed` outranks the prediction. Throws API errors. */
export async function traceRoute(reader: RouteReader, message: Envelope, routed?: Routed): Promise<readonly Step[]> {
  const stepAt = async (name: string): Promise<Step> => {
    const found = await reader.exchange(name);
    const actual = routed?.get(name);
    const isOpaque = found !== undefined && actual === undefined && !isPredictable(found.type);
    if (found === undefined) return { name, found, hops: [], isOpaque };
    // As an alternate exchange, the default exchange routes nothing.
    const hops = message.exchange === '' ? await hopsByName(reader, message) : hopsFrom(name, found, message, actual);
    return { name, found, hops, isOpaque };
  };
  const steps: Step[] = [];
  const names = new Set([message.exchange]);
  while (steps.length < names.size) {
    for (const step of await mapSideBySide([...names].slice(steps.length), stepAt)) {
      steps.push(step);
      for (const hop of step.hops)
        if (hop.destination_type === 'exchange' && hop.state !== 'broken') names.add(hop.destination);
    }
  }
  return steps;
}

/** Returns the queues at the end of the hops that have one of these states. */
export function queuesAlong(steps: readonly Step[], ...states: readonly Hop['state'][]): readonly string[] {
  const hopsOf = new Map(steps.map(({ name, hops }) => [name, hops]));
  const [queues, exchanges] = [new Set<string>(), new Set([steps[0]?.name ?? ''])];
  // The loop also visits the exchanges that it adds.
  for (const name of exchanges)
    for (const { destination, destination_type, state } of hopsOf.get(name) ?? [])
      if (states.includes(state)) (destination_type === 'queue' ? queues : exchanges).add(destination);
  return [...queues].toSorted();
}

export const endsOf = (binding: Binding) => ({
  source: binding.source ?? '',
  destination: binding.destination ?? '',
  destination_type: binding.destination_type ?? 'queue',
  routing_key: binding.routing_key ?? null,
  arguments: binding.arguments ?? null,
});

const hopOf = (binding: Binding, via: Hop['via'], state: Hop['state']): Hop => ({ ...endsOf(binding), via, state });

const targetOf = ({ destination_type, destination }: Binding | Hop): string => `${destination_type} ${destination}`;

function hopsFrom(source: string, exchange: ReadExchange, message: Envelope, actual?: readonly Binding[]): Hop[] {
  const targets = new Set(actual?.map(targetOf));
  const matches = matchesMessage(exchange.type, message);
  const hops = exchange.bindings.flatMap((binding) => {
    const verdict = matches(binding);
    if (verdict === false) return [];
    if (actual === undefined) return hopOf(binding, 'binding', verdict ? 'routes' : 'possible');
    if (targets.has(targetOf(binding))) return hopOf(binding, 'binding', 'routes');
    return verdict ? hopOf(binding, 'binding', 'broken') : [];
  });
  const explained = new Set(hops.map(targetOf));
  for (const binding of actual ?? [])
    if (!explained.has(targetOf(binding))) hops.push(hopOf({ ...binding, source }, 'unlisted-binding', 'routes'));
  if (exchange.alternate === undefined || hops.some(({ state }) => state === 'routes')) return hops;
  const alternate = { source, destination: exchange.alternate, destination_type: 'exchange' };
  const isSure = actual !== undefined || (hops.length === 0 && isPredictable(exchange.type));
  return [...hops, hopOf(alternate, 'alternate', isSure ? 'routes' : 'possible')];
}

async function hopsByName(reader: RouteReader, message: Envelope): Promise<readonly Hop[]> {
  const hops = await mapSideBySide([...new Set(routingKeysOf(message))], async (key) => {
    const binding = { destination: key, routing_key: key };
    // Direct reply-to names a consumer, which no list shows.
    if (key.startsWith('amq.rabbitmq.reply-to.')) return hopOf(binding, 'queue-name', 'possible');
    return (await reader.hasQueue(key)) ? hopOf(binding, 'queue-name', 'routes') : [];
  });
  return hops.flat();
}
