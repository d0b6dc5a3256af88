import { printJson } from '../api/json.ts';
import { type Paint, painter } from '../format/colours.ts';
import { shownName, visible } from '../format/visible.ts';
import type { endsOf, Hop } from '../queues/rules/trace-route.ts';
import { commandToType } from '../text/advice.ts';
import { joinFirst } from '../text/first-few.ts';
import { valueText } from './message-text.ts';
import type { Route } from './route.ts';
import { firstOf, type Section, screenText } from './screen.ts';

type Ends = ReturnType<typeof endsOf>;

/** Formats the screen of `publish_message --dry-run`. */
export function routeText(route: Route, exchange: string, vhost: string, colour: boolean): string {
  const paint = painter(colour);
  return screenText(exchangeTitle(exchange, vhost, paint), routeSections(route, vhost, paint), paint);
}

export function routeSections(route: Route, vhost: string, paint: Paint): readonly Section[] {
  const { routing_key: key, headers, exchanges, hops } = route;
  const types = new Map(exchanges.map(({ name, type }) => [name, type]));
  const arrow = (ends: Ends) => `${ends.source === '' ? 'default' : shownName(ends.source)} → ${targetText(ends)}`;
  const bindingLine = (ends: Ends) => `${arrow(ends)}${conditionText(ends, types.get(ends.source))}`;
  const hopLine = (hop: Hop) => {
    const line = hop.via === 'alternate' ? `${arrow(hop)}, its alternate exchange` : bindingLine(hop);
    if (hop.via === 'unlisted-binding') return `${line}, ${paint('by no listed binding', 'bad')}`;
    if (hop.state === 'broken') return `${line} ${paint('is listed, but does not route', 'bad')}`;
    return hop.state === 'possible' ? `${paint('possibly', 'warn')} ${line}` : line;
  };
  const sources = new Set(hops.map(({ source }) => source));
  const deadEnds = exchanges.filter(({ name, predictable }) => predictable && !sources.has(name));
  const endLine = ({ name, exists }: (typeof deadEnds)[number]) => {
    if (!exists) return `exchange ${shownName(name)} does not exist`;
    if (name !== '') return `no binding of ${shownName(name)} matches`;
    return exchanges.length === 1 ? 'no queue has this name' : 'the default exchange routes nothing from there';
  };
  const ordered = hops.toSorted((one, other) => Number(isFault(other)) - Number(isFault(one)));
  return [
    ['Message', [`key ${shownName(key)}${Object.keys(headers).length > 0 ? `, headers ${valueText(headers)}` : ''}`]],
    ['Reaches', reachLines(route, paint)],
    [
      'Route',
      [...firstOf(ordered, (some) => some.map(hopLine), 16), ...firstOf(deadEnds, (some) => some.map(endLine))],
    ],
    ['Nearest', firstOf(route.nearest_bindings, (some) => some.map(bindingLine))],
    ['Router', routerLines(route, vhost, paint)],
  ];
}

export const exchangeTitle = (name: string, vhost: string, paint: Paint): string =>
  `${name === '' ? 'The default exchange' : `Exchange ${paint(shownName(name), 'title')}`} in virtual host ${shownName(vhost)}`;

export const targetText = ({ destination_type: kind, destination }: Ends): string =>
  `${kind} ${shownName(destination)}`;

/** Leaves out what an exchange of this type ignores. */
export function conditionText({ routing_key: key, arguments: args }: Ends, type?: string | null): string {
  const parts = [
    ...(key === null || type === 'fanout' || type === 'headers' ? [] : [`key ${shownName(key)}`]),
    ...(Object.keys(args ?? {}).length === 0 ? [] : [`arguments ${valueText(args)}`]),
  ];
  return parts.length === 0 ? '' : ` with ${parts.join(' and ')}`;
}

const isFault = ({ via, state }: Hop): boolean => state === 'broken' || via === 'unlisted-binding';

const queuesText = (queues: readonly string[]): string =>
  `${queues.length === 1 ? 'queue' : 'queues'} ${joinFirst(queues.map(shownName), 8)}`;

function reachLines({ outcome, queues, possible_queues: possible, exchanges, hops }: Route, paint: Paint) {
  const lines = outcome === 'unroutable' ? [paint('no queue', 'bad')] : [];
  if (queues.length > 0) lines.push(paint(queuesText(queues), 'good'));
  if (possible.length > 0) lines.push(paint(`possibly ${queuesText(possible)}`, 'warn'));
  const doubted = new Set(hops.flatMap(({ source, state }) => (state === 'possible' ? source : [])));
  for (const { name, type, predictable } of outcome === 'unknown' ? exchanges : []) {
    const exchange = `exchange ${shownName(name)}`;
    if (!predictable) lines.push(visible(`rabbitctl cannot predict how ${exchange} (${type}) routes.`));
    else if (doubted.has(name) && name === '') lines.push('No list shows whether a direct reply-to address exists.');
    else if (doubted.has(name)) lines.push(`HTTP does not show the exact types in the bindings of ${exchange}.`);
  }
  if (exchanges[0]?.internal) lines.push(paint('Clients cannot publish to this exchange, as it is internal.', 'warn'));
  return lines;
}

function routerLines({ router, hops, exchanges }: Route, vhost: string, paint: Paint): readonly string[] {
  if (router.node === null) return [visible(`was not asked: ${router.not_asked_because}`)];
  if (!hops.some(isFault)) return [`${router.node} confirms this route`];
  const verdict = paint(`${router.node} does not route as its bindings say.`, 'bad');
  const broken = hops.find(({ state }) => state === 'broken');
  if (broken === undefined) return [verdict];
  const options = {
    vhost,
    source: broken.source,
    destination: broken.destination,
    'destination-type': broken.destination_type === 'queue' ? undefined : broken.destination_type,
    'routing-key': broken.routing_key || undefined,
    arguments: Object.keys(broken.arguments ?? {}).length === 0 ? undefined : printJson(broken.arguments),
  };
  const isAutoDelete = exchanges.some(({ name, auto_delete }) => name === broken.source && auto_delete);
  const warning = `Exchange ${shownName(broken.source)} is deleted with its last binding, so first make sure that it has another.`;
  return [
    verdict,
    ...(isAutoDelete ? [paint(warning, 'warn')] : []),
    'Delete each binding that does not route, and declare it again:',
    visible(commandToType('delete_binding', [], options)),
    visible(commandToType('declare_binding', [], options)),
  ];
}
