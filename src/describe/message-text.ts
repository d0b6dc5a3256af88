import { printJson } from '../api/json.ts';
import type { Message } from '../api/messages.ts';
import { asRecord } from '../api/shapes.ts';
import { counted, displayWidth, folded } from '../format/prose.ts';
import type { Layout } from '../format/result.ts';
import { localTime } from '../format/time-text.ts';
import { shownName, visible, visibleLines } from '../format/visible.ts';
import { formatBytes } from '../watch/format-numbers.ts';

/** The bytes of a body that a terminal shows by default. */
export const usualBytes = 16 * 1024;

/** Formats each message of `get_messages` as a block for a terminal. `showsAll` lifts the limit for bodies. */
export const messageBlocks = (
  messages: readonly Message[],
  showsAll: boolean,
  layout: Pick<Layout, 'paint' | 'width'>,
  heading = (at: number) => `Message ${at + 1} of ${messages.length}`,
): readonly string[] =>
  messages.map((message, at) => {
    const { exchange = '', routing_key: key = '', message_count: left, redelivered } = message;
    const { headers, ...properties } = asRecord(message.properties);
    const { 'x-death': history, ...others } = asRecord(headers);
    const deaths = deathsInWords(history);
    // The headers about the first and the last death repeat a part of x-death.
    const shownHeaders = deaths
      ? Object.entries(others).filter(([name]) => !/^x-(first|last)-death-(exchange|queue|reason)$/.test(name))
      : Object.entries(asRecord(headers));
    const fields: readonly (readonly string[])[] = [
      ['exchange', exchange === '' ? '(the default exchange)' : shownName(exchange)],
      ['routing_key', shownName(key)],
      ...Object.entries(properties).map(([name, value]) => [visible(name), propertyText(name, value)]),
      ...shownHeaders.map(([name, value]) => ['header', `${shownName(name)} = ${valueText(value)}`]),
      ...(deaths ?? []).map((death) => ['x-death', death]),
    ];
    const margin = Math.max(...fields.map(([label = '']) => displayWidth(label))) + 4;
    const line = ([label = '', text]: readonly string[]) =>
      `  ${layout.paint(label, 'label')}${folded(' '.repeat(margin) + text, { columns: layout.width }).slice(label.length + 2)}\n`;
    const facts = [
      ...(redelivered ? ['redelivered'] : []),
      ...(left === undefined ? [] : [`${left} more in the queue`]),
    ];
    const title = [layout.paint(heading(at), 'title'), ...facts].join(', ');
    const { size, body } = bodyOf(message, showsAll ? Number.POSITIVE_INFINITY : usualBytes);
    const indented = body === '' ? '' : `${visibleLines(body).replace(/^/gm, '    ')}\n`;
    return `${at === 0 ? '' : '\n'}${title}\n${[...fields, ['body', size]].map(line).join('')}${indented}`;
  });

export const valueText = (value: unknown): string =>
  typeof value === 'string' ? shownName(value) : visible(printJson(value));

function propertyText(name: string, value: unknown): string {
  const meaning =
    name === 'timestamp' ? timeText(value) : name === 'delivery_mode' && [0, 'transient', 'persistent'][Number(value)];
  return `${valueText(value)}${meaning ? ` (${meaning})` : ''}`;
}

/** AMQP counts seconds. Some clients send milliseconds, which would be a year with five digits. */
const timeText = (seconds: unknown): string | undefined =>
  typeof seconds === 'number' && seconds >= 0 && seconds < 1e11
    ? localTime(new Date(seconds * 1000).toISOString())
    : undefined;

const reasons: ReadonlyMap<unknown, string> = new Map([
  ['rejected', 'was rejected by a consumer of'],
  ['expired', 'expired in'],
  ['maxlen', 'was pushed out by the length limit of'],
  ['delivery_limit', 'passed the delivery limit of'],
]);

/** Undefined unless the header has the broker's form. A publisher can set it to anything. */
function deathsInWords(history: unknown): readonly string[] | undefined {
  const deaths = Array.isArray(history) ? history.map(asRecord) : [];
  const isRegular = deaths.every(
    ({ reason, queue, count }) => reasons.has(reason) && typeof queue === 'string' && typeof count === 'number',
  );
  if (deaths.length === 0 || !isRegular) return undefined;
  return deaths.map(({ reason, queue, count, time, exchange = '', 'routing-keys': keys = [], ...more }) => {
    const when = timeText(time);
    const times = count === 1 ? (when ? ` at ${when}` : '') : ` ${count} times${when ? `, first at ${when}` : ''}`;
    const source = exchange === '' ? 'the default exchange' : `exchange ${valueText(exchange)}`;
    const ttl = more['original-expiration'];
    return `It ${reasons.get(reason)} queue ${valueText(queue)}${times}. It had come from ${source} with key ${[keys].flat().map(valueText).join(', ')}${ttl === undefined ? '' : ` and expiration ${valueText(ttl)}`}.`;
  });
}

function bodyOf({ payload = '', payload_bytes: total, payload_encoding: encoding }: Message, limit: number) {
  const received = Buffer.from(payload, encoding === 'base64' ? 'base64' : 'utf8');
  const shown = received.subarray(0, limit);
  const whole = total ?? received.length;
  // The broker cuts a body before it chooses the encoding, so a cut inside a character makes text arrive in Base64.
  const isBinary = encoding === 'base64' && !(received.length < whole && isStartOfText(received));
  const size = [
    whole < 1000 ? counted(whole, 'byte') : formatBytes(whole),
    ...(isBinary ? ['not UTF-8, shown in Base64'] : []),
    ...(shown.length < whole ? [`cut after ${formatBytes(shown.length)}`] : []),
    ...(shown.length < received.length ? ['-o json or a larger --truncate shows more'] : []),
  ].join('; ');
  if (isBinary) return { size, body: shown.toString('base64') };
  // In a stream, the decoder holds back a character that the limit has cut.
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(shown, { stream: true });
  return { size, body: (shown.length <= 1024 * 1024 && indentJson(text)) || text };
}

function isStartOfText(bytes: Buffer): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: true });
    return true;
  } catch {
    return false;
  }
}

/** Changes only white space, so that numbers, escapes and repeated keys stay as they were sent. Undefined for other text. */
export function indentJson(text: string): string | undefined {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  let depth = 0;
  const newLine = (step: number) => {
    depth += step;
    return `\n${'  '.repeat(Math.min(depth, 20))}`;
  };
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g, (token) => {
    if (token === '{' || token === '[') return token + newLine(1);
    if (token === '}' || token === ']') return newLine(-1) + token;
    if (token === ',') return token + newLine(0);
    return token === ':' ? ': ' : token.startsWith('"') ? token : token.replace(/\s/g, '');
  });
}
