import { formatNumber, queueName } from '../checks/finding.ts';
import { type Paint, painter } from '../format/colours.ts';
import { counted, displayWidth, textWidth } from '../format/prose.ts';
import { drawTable } from '../format/terminal-table.ts';
import { shownName, visible } from '../format/visible.ts';
import { intendedArgument } from '../queues/rules/arguments.ts';
import type { DeadLetters } from '../queues/rules/dead-letters.ts';
import { commandStartIn, commandToType } from '../text/advice.ts';
import { joinFirst } from '../text/first-few.ts';
import { formatBytes, formatRate } from '../watch/format-numbers.ts';
import { gapLines } from './gaps.ts';
import { valueText } from './message-text.ts';
import type { QueueDescription } from './queue.ts';
import type { Setting, Source } from './queue-settings.ts';
import { firstOf, margin, orNone, type Section, screenText } from './screen.ts';

/** Formats the screen of `describe-queue`. */
export function queueText(queue: QueueDescription, colour: boolean): string {
  const paint = painter(colour);
  const { leader, replicas, settings, policies, bindings, dead_letters: deadLetters, consumers, health } = queue;
  const features = (['durable', 'exclusive', 'auto_delete'] as const).filter((feature) => queue[feature]);
  const state = queue.state ?? 'state unknown';
  const replicaText = ({ node, state }: { node: string; state: string | null }) =>
    /^(online|synchronised)$/.test(state ?? '') ? node : paint(`${node} (${state ?? 'state unknown'})`, 'bad');
  const onlyCounted = queue.consumer_count === null ? null : [`${amount(queue.consumer_count)}, without details`];
  const sections: readonly Section[] = [
    [
      'Type',
      [[queue.type, ...features, paint(state, /^(running|idle|live)$/.test(state) ? 'good' : 'bad')].join(', ')],
    ],
    [replicas?.length === 0 ? 'Node' : 'Leader', leader === null ? null : [leader]],
    [queue.type === 'classic' ? 'Mirrors' : 'Replicas', replicas && joined(replicas.map(replicaText))],
    ['Messages', queue.messages === null ? null : [countsText(queue)]],
    ['Per second', ratesText(queue)],
    ['Settings', settings && orNone(settingLines(settings, paint))],
    ['Not applied', loserLines(policies)],
    ['Bindings', bindings && (bindings.length === 0 ? ['only the default exchange'] : firstOf(bindings, bindingLines))],
    ['Dead letters', queue.type === 'stream' ? [] : deadLetters && [deadLetterText(deadLetters, paint)]],
    ['Consumers', consumers ? orNone(firstOf(consumers, (some) => consumerLines(some, paint))) : onlyCounted],
    ['Health', health && healthLines(health, queue, paint)],
    ['Unknown', gapLines(queue.unknown).map(visible)],
  ];
  const title = `Queue ${paint(shownName(queue.name), 'title')} in virtual host ${shownName(queue.vhost)}`;
  return screenText(title, sections, paint);
}

type Part<Key extends keyof QueueDescription> = Readonly<NonNullable<QueueDescription[Key]>>;

const joined = (parts: readonly string[]) => (parts.length === 0 ? [] : [parts.join(', ')]);
const amount = (value: number | null) => (value === null ? 'unknown' : formatNumber(value));

function countsText(queue: QueueDescription): string {
  const size = queue.message_bytes === null ? '' : ` (${formatBytes(queue.message_bytes)})`;
  const others = [
    [queue.messages_delayed, 'delayed'],
    [queue.messages_dlx, 'dead-lettered but not confirmed by a target'],
    [queue.messages_in_unknown_state, 'in an unknown state'],
  ] as const;
  const rest = others.map(([count, state]) => (count ? `, ${amount(count)} ${state}` : '')).join('');
  const parts = `: ${amount(queue.messages_ready)} ready, ${amount(queue.messages_unacknowledged)} unacknowledged${rest}`;
  return `${amount(queue.messages)}${size}${queue.type === 'stream' ? '' : parts}`;
}

function ratesText(queue: QueueDescription): readonly string[] | undefined {
  const rates = [
    [queue.publish_rate, 'published'],
    [queue.deliver_rate, 'delivered'],
    [queue.ack_rate, 'acknowledged'],
    [queue.redeliver_rate, 'redelivered'],
  ] as const;
  const known = rates.flatMap(([rate, verb]) => (rate === null ? [] : `${formatRate(rate)} ${verb}`));
  return known.length === 0 ? undefined : [[...known, ...(known.length < 4 ? ['the rest is unknown'] : [])].join(', ')];
}

const sourceName = ({ origin, policy }: Omit<Source, 'value'>): string =>
  `${origin.replace('_', ' ')}${policy === null ? '' : ` ${shownName(policy)}`}`;

export const loserLines = (policies: QueueDescription['policies']): readonly string[] =>
  (policies ?? [])
    .filter(({ applies }) => !applies)
    .map((one) => visible(`${sourceName({ origin: one.kind, policy: one.name })}: ${one.reason}`));

export function settingLines(settings: readonly Setting[], paint: Paint, isOfQueue = true): readonly string[] {
  const pairs = settings.map(({ key, value }) => `${shownName(key)} = ${value === null ? 'none' : valueText(value)}`);
  const width = Math.max(...pairs.map(displayWidth).filter((one) => one <= 38), 0);
  return settings.flatMap((setting, at) => {
    const pair = pairs[at] ?? '';
    const meant = isOfQueue && setting.key.startsWith('x-') ? intendedArgument(setting.key) : undefined;
    return [
      `${pair}${' '.repeat(Math.max(0, width - displayWidth(pair)))}  ${sourceName(setting)}`,
      ...setting.overrides.map((one, index) => {
        const given = `${valueText(one.value)} of ${sourceName(one)}`;
        return index === 0 && setting.ignored_because !== null
          ? paint(`  RabbitMQ ignores ${given}: ${setting.ignored_because}`, 'warn')
          : paint(`  overrides ${given}`, 'faint');
      }),
      ...(meant === undefined ? [] : [paint(`  RabbitMQ does not know this argument. Was ${meant} meant?`, 'warn')]),
    ];
  });
}

const bindingLines = (bindings: Part<'bindings'>): readonly string[] =>
  bindings.map(({ source, routing_key: key, arguments: args }) => {
    const headers = Object.keys(args).length === 0 ? '' : ` and arguments ${valueText(args)}`;
    return `from ${shownName(source)} with key ${shownName(key)}${headers}`;
  });

function deadLetterText(
  { exchange, routing_key: key, outcome, queues }: Omit<DeadLetters, 'unrouted'>,
  paint: Paint,
): string {
  if (exchange === null) return 'are dropped, because the queue has no dead letter exchange';
  const route = `go to ${exchange === '' ? 'the default exchange' : `exchange ${shownName(exchange)}`}${key === null ? '' : ` with key ${shownName(key)}`}`;
  const names = `${queues.length === 1 ? 'queue' : 'queues'} ${joinFirst(queues.map(shownName), 5)}`;
  if (outcome === 'queue') return `${route}, and end in ${paint(names, 'good')}`;
  if (outcome === 'missing-exchange') return `${route}, ${paint('but that exchange does not exist', 'bad')}`;
  if (outcome === 'no-queue') return `${route}, ${paint('but reach no queue from there', 'bad')}`;
  if (outcome === 'cycle')
    return `${route}, ${paint('but lead only back to this queue', 'bad')}. In such a cycle, RabbitMQ drops messages that expire or exceed the length limit. Rejected messages return to the queue`;
  const end = queues.length === 0 ? 'a queue only if their key names one' : `${names} only if a binding matches them`;
  return `${route}, and ${paint(`reach ${end}`, 'warn')}`;
}

function consumerLines(consumers: Part<'consumers'>, paint: Paint): readonly string[] {
  if (consumers.length === 0) return [];
  const isLimit = (one: (typeof consumers)[number]) => one.shares_channel === true && Boolean(one.unacknowledged);
  const rows = consumers.map((one) => [
    `${one.connection_name ?? one.tag}${one.active ? '' : ' (inactive)'}`,
    `${one.user ?? 'unknown'}@${one.peer_host ?? 'unknown'}`,
    !one.ack_required ? 'auto-ack' : one.prefetch_count === 0 ? 'unlimited' : amount(one.prefetch_count),
    `${isLimit(one) ? 'up to ' : ''}${amount(one.unacknowledged)}`,
  ]);
  const layout = { tableHeaders: true, silent: false, width: textWidth(Number.POSITIVE_INFINITY) - margin, paint };
  return [...drawTable(['client name', 'user@host', 'prefetch', 'unacked'], rows, layout)]
    .join('')
    .trimEnd()
    .split('\n');
}

function healthLines({ findings, not_checked: unchecked }: Part<'health'>, queue: QueueDescription, paint: Paint) {
  const name = queueName(queue.vhost, queue.name);
  const tones = { critical: 'bad', warning: 'warn', note: 'plain' } as const;
  // A long name would fill the screen. A short one may also be an ordinary word, and a command needs it whole.
  const brief = (line: string) =>
    visible(name.length > 30 && commandStartIn(line) === -1 ? line.replaceAll(name, 'this queue') : line);
  const found = findings.flatMap(({ level, message, advice }) => [
    `${paint(level, tones[level as keyof typeof tones])}: ${brief(message)}`,
    ...advice.split('\n').map((line) => `  ${brief(line)}`),
  ]);
  // `health` reports this for the node, so the checks of the queue are silent.
  if (found.length === 0 && queue.replicas?.some(({ state }) => state === 'offline'))
    found.push(`${paint('A replica is offline.', 'warn')} See why: ${commandToType('health')}`);
  const names = [...new Set(unchecked.map(({ check }) => check))];
  if (names.length === 0) return found.length === 0 ? [paint('no problem found', 'good')] : found;
  const reasons = gapLines(unchecked.map(({ check, reason }) => ({ subject: check, reason })));
  return [...found, `${counted(names.length, 'check')} could not run:`, ...reasons.map((line) => `  ${brief(line)}`)];
}
