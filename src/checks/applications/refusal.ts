import { shownName, visible } from '../../format/visible.ts';
import { andMore } from '../../text/first-few.ts';
import { hideSecrets } from '../../text/hide-secrets.ts';
import { type ClientEntry, parseEntry } from './client-entry.ts';

/** A request of a client that the broker has refused, once or several times. */
export interface Refusal {
  /** Equal for repetitions, also if another version of RabbitMQ words the cause differently. */
  readonly key: string;
  readonly user: string | undefined;
  readonly vhost: string | undefined;
  /** An AMQP reply code such as `406`, or `MQTT` or `STOMP`. */
  readonly code: string;
  /** The broker's explanation, which names the queue or exchange. */
  readonly cause: string;
  /** A restart can cause it for a moment, so it counts only if it continues. */
  readonly mayPass: boolean;
  /** In ms, oldest first. Of many, only the latest, the very first, and the first after each of the latest breaks. */
  readonly times: readonly number[];
  /** The log is of 3.8, where a name can imitate a whole entry, so no advice may change anything. */
  readonly mayBeForged?: true;
}

/** Parses an entry that `select_refusals` keeps, like `parseEntry`. Returns undefined unless it is a refusal. */
export function parseRefusal(line: string, zone: string): Refusal | undefined {
  const entry = parseEntry(line, zone);
  const error = entry && errorIn(entry);
  if (entry === undefined || error === undefined) return undefined;
  const { code, cause, operation = '' } = error;
  const { connection } = entry;
  const isInternal = connection !== undefined && connection.host === undefined;
  if (isInternal && ['basic.get', 'basic.publish'].includes(operation)) return undefined;
  const words = operation === '' ? '' : withoutNames(cause);
  const isLogin = connection !== undefined && operation === '';
  const object = (!isLogin && /(?:queue|exchange) '.*?' in vhost/s.exec(cause)?.[0]) || '';
  const stableObject = object.replace(generatedName, '*');
  const isDown = code === '404' && queueIsDown.test(words);
  // A passive declaration asks whether an object exists, and a temporary queue ends with its connection.
  if (code === '404' && !isDown && (operation.endsWith('.declare') || stableObject !== object)) return undefined;
  if (ofReconnects.test(words)) return undefined;
  const named = namesInCause.map((pattern) => pattern.exec(cause)?.groups).find(Boolean);
  const { user = named?.user, vhost = named?.vhost } = connection ?? {};
  const argument = /^\w+ arg '(.*?)'/.exec(cause)?.[1];
  const isLasting = operation !== '' && (['403', '540'].includes(code) || lastingCauses.test(words));
  return {
    key: JSON.stringify([user, vhost, code, operation, stableObject.replace(/\d{4,}/g, '*'), argument]),
    user,
    vhost,
    code,
    cause: hideSecrets(cause).replace(/(?<=^.{700}).+/s, '...'),
    mayPass: isInternal || !isLasting,
    times: [entry.time],
    ...(entry.mayBeForged && { mayBeForged: true }),
  };
}

/**
 * Leaves only the broker's words at both ends of a cause: `no queue ''`. It does not escape the quotes in a name, and
 * cuts a long cause with three dots, also inside a name.
 */
export const withoutNames = (cause: string): string => cause.replace(/'.*(?:'|\.\.\.$)/s, "''");

/** For a login, whose heading lacks these. The first form that matches counts. */
const namesInCause = [
  /^access to vhost '(?<vhost>.*?)' refused for user '/s,
  /^connection failed: access refused for user '.*?':user '(?<user>.*)'[^']*$/s,
  /^connection failed: [^']*user '(?<user>.*)' to vhost '(?<vhost>.*)'$/s,
  /^\w+ access refused: .* in vhost '(?<vhost>.*?)' refused for user '(?<user>.*?)'/s,
  /^login failed for user '(?<user>.*?)'(?:: this user's|, authentication failed|: virtual host '(?<vhost>.*)')/s,
  /^(?:\S+ login refused|connection failed|login failed)[^']*(?:user '(?<user>.*)'|(?:vhost|virtual host) '(?<vhost>.*)')[^']*$/s,
];

/** Other causes of 406 can stem from a restart, such as a stream whose local replica has not started yet. */
const lastingCauses =
  /inequivalent arg|invalid (arg|property)|message size|user_id|is deprecated|binding key|^negotiated /;

/** The queue exists, but its node or its process does not run. */
const queueIsDown =
  /^(home node|failed to perform operation) |' (process is stopped by supervisor|has crashed and failed to restart)$/;

const generatedName = /\.(?:gen-|anonymous\.)[\w-]+|[\da-f]{8}[\da-f-]*/g;

/** Acknowledgements for a former channel, standby consumers, slow consumers, and clients that tidy up. */
const ofReconnects = /unknown delivery tag|in exclusive use|acknowledgement on channel|' (in use|not empty)$/;

function errorIn({ text, connection }: ClientEntry): { code: string; cause: string; operation?: string } | undefined {
  // The entry names no user. 4.1.0 fails to format it, and logs its format and arguments instead.
  const { limit, host = connection?.host } = (connection ? negotiation : unformatted).exec(text)?.groups ?? {};
  if (limit !== undefined)
    return { code: '530', cause: host ? `${limit}, last from ${host}` : limit, operation: 'connection.tune' };
  if (connection === undefined) {
    const [, code, cause = ''] =
      /^(?:Web )?(MQTT|STOMP) ((?:(?:login|connection) failed|\w+ access refused).*)/s.exec(text) ?? [];
    return code === undefined ? undefined : { code, cause };
  }
  const { state = '' } = connection;
  if (['starting', 'tuning', 'opening'].includes(state))
    return { code: state === 'starting' ? '403' : '530', cause: text };
  const [, operation = '', name = '', said = ''] =
    /^operation (\S+) caused a (?:channel|connection) exception (\w+): (.*)/s.exec(text) ?? [];
  const code = replyCodes.get(name);
  // A deprecated feature has several paragraphs.
  const cause = said.replace(/^"(.*?)"?$/s, '$1').replace(/^(Feature `.*?)(?:\\n|\n).*/s, '$1');
  return code === undefined ? undefined : { code, cause, operation };
}

const negotiation =
  /^failed to negotiate connection parameters: (?<limit>negotiated \w+ = \d+.*? allowed value \(\d+\))/;
const unformatted =
  /^FORMATTER CRASH: \{"closing AMQP [^"]*failed to negotiate[^"]*",[^"]*"(?<host>\S+):\d+ -> .*"(?<limit>negotiated \w+ = \d+[^"]* allowed value \(\d+\))/s;

/** Without 320, with which a node closes its connections, and 405, which lasts until a client's old connection ends. */
const replyCodes: ReadonlyMap<string, string> = new Map([
  ['access_refused', '403'],
  ['not_found', '404'],
  ['precondition_failed', '406'],
  ['command_invalid', '503'],
  ['not_allowed', '530'],
  ['not_implemented', '540'],
  ['internal_error', '541'],
]);

/** Merges the repetitions of each refusal, and keeps the latest cause. */
export function mergeRefusals(refusals: readonly Refusal[]): readonly Refusal[] {
  const merged = new Map<string, Refusal & { times: number[] }>();
  for (const refusal of refusals.toSorted((one, other) => lastTime(one) - lastTime(other))) {
    const times = merged.get(refusal.key)?.times ?? [];
    times.push(...refusal.times);
    merged.set(refusal.key, { ...refusal, times });
  }
  return [...merged.values()];
}

export const lastTime = ({ times }: Pick<Refusal, 'times'>): number => times.at(-1) ?? 0;

/** True if the refusal has gone on for seconds after `since`, unlike the burst of clients that reconnect together. */
export const continuesAfter = (refusal: Refusal, since: number): boolean =>
  refusal.times.some((time) => time > since && time <= lastTime(refusal) - 3000);

/** One line for each of the first refusals: `user app gets error 406: inequivalent arg …`. */
export function refusalsText(refusals: readonly Refusal[]): string {
  const lines = refusals.slice(0, 5).map(({ user, code, cause }) => {
    const who =
      user === undefined ? 'a client' : user === 'none' ? 'a shovel or federation link' : `user ${shownName(user)}`;
    return `${who} ${/^\d/.test(code) ? `gets error ${code}` : `is refused over ${code}`}: ${visible(cause)}`;
  });
  return [...lines, ...andMore(refusals.length - 5)].join('\n');
}
