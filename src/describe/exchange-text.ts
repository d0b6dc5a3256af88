import { type Paint, painter } from '../format/colours.ts';
import { counted } from '../format/prose.ts';
import { shownName, visible } from '../format/visible.ts';
import { formatRate } from '../watch/format-numbers.ts';
import type { ExchangeDescription } from './exchange.ts';
import { gapLines } from './gaps.ts';
import { loserLines, settingLines } from './queue-text.ts';
import { conditionText, exchangeTitle, routeSections, targetText } from './route-text.ts';
import { firstOf, orNone, type Section, screenText } from './screen.ts';

/** Formats the screen of `describe-exchange`. */
export function exchangeText(exchange: ExchangeDescription, colour: boolean): string {
  const paint = painter(colour);
  const { vhost, name, type, settings, bindings_in: incoming, bindings_out: outgoing, route } = exchange;
  const features = (['durable', 'internal', 'auto_delete'] as const).filter((feature) => exchange[feature]);
  const lineIn = (one: (typeof outgoing)[number]) => `from ${shownName(one.source)}${conditionText(one)}`;
  const lineOut = (one: (typeof outgoing)[number]) => `to ${targetText(one)}${conditionText(one, type)}`;
  const linesOut = name === '' ? ['to every queue, by its name'] : firstOf(outgoing, (some) => some.map(lineOut));
  const sections: readonly Section[] = [
    ['Type', [visible([type, ...features].join(', '))]],
    ['Per second', rateLines(exchange, paint)],
    ['Settings', settings && orNone(settingLines(settings, paint, false))],
    ['Not applied', loserLines(exchange.policies)],
    ['Alternate', [alternateText(exchange.alternate_exchange, paint)]],
    ['Bindings in', incoming && orNone(firstOf(incoming, (some) => some.map(lineIn)))],
    ['Bindings out', orNone(linesOut)],
    ...(route === null ? [] : routeSections(route, vhost, paint)),
    ['Unknown', gapLines(exchange.unknown).map(visible)],
  ];
  return screenText(exchangeTitle(name, vhost, paint), sections, paint);
}

function rateLines({ publish_in_rate: rateIn, publish_out_rate: rateOut }: ExchangeDescription, paint: Paint) {
  if (rateIn === null || rateOut === null) return null;
  const scope = 'of what AMQP 0-9-1 and STOMP clients publish directly to it';
  return [`${formatRate(rateIn)} in, ${formatRate(rateOut)} out to queues`, paint(scope, 'faint')];
}

function alternateText(alternate: ExchangeDescription['alternate_exchange'], paint: Paint): string {
  if (alternate === null) return 'none';
  const { name, exists, type, binding_count: count } = alternate;
  if (name === '') return `the default exchange, ${paint('which routes nothing as an alternate exchange', 'bad')}`;
  if (exists === false) return `${shownName(name)}, ${paint('which does not exist', 'bad')}`;
  if (type === null || count === null) return shownName(name);
  return `${shownName(name)} (${visible(type)}), ${count === 0 ? paint('which has no bindings', 'bad') : `with ${counted(count, 'binding')}`}`;
}
