import { parseEntry } from './client-entry.ts';

/** The consumers of one queue that did not acknowledge a delivery in time, and lost their channel. */
export interface ConsumerTimeout {
  readonly vhost: string;
  /** The log names it since 3.13. */
  readonly queue: string | undefined;
  readonly user: string | undefined;
  /** In ms. 4.3 does not log it. */
  readonly limit: number | undefined;
  /** In ms, oldest first. Only the latest of many. */
  readonly times: readonly number[];
}

/**
 * Finds the timeouts among the entries that `select_refusals` keeps, one for each queue, with its latest limit.
 * 4.3 logs nothing if it can cancel the consumer instead, which most clients support.
 */
export function parseConsumerTimeouts(lines: readonly string[], zone: string): readonly ConsumerTimeout[] {
  const entries = lines.flatMap((line) => parseTimeout(line, zone) ?? []).toSorted((a, b) => a.time - b.time);
  // Each timeout has two entries: a warning with the queue, and a channel error with the user.
  const warnings = entries.filter(({ queue }) => queue !== undefined);
  const errors = entries.filter(({ queue }) => queue === undefined);
  const unnamed = errors.filter((error) => !warnings.some(({ vhost }) => vhost === error.vhost));
  const merged = new Map<string, ConsumerTimeout>();
  for (const { vhost, queue, user, limit, channel, time } of [...warnings, ...unnamed]) {
    const key = JSON.stringify([vhost, queue, user]);
    const error = errors.find((one) => one.vhost === vhost && one.channel === channel && isSoon(one.time - time));
    const times = [...(merged.get(key)?.times ?? []), time];
    merged.set(key, { vhost, queue, user: user ?? error?.user, limit, times });
  }
  return [...merged.values()];
}

const isSoon = (ms: number): boolean => ms >= 0 && ms < 1000;

function parseTimeout(line: string, zone: string) {
  if (!line.includes(' timed out')) return undefined;
  const entry = parseEntry(line, zone);
  if (entry === undefined) return undefined;
  const { time, text, connection } = entry;
  // A consumer's tag can imitate the words after it. The channel error then still reports the timeout.
  const isPlain = text.match(/ on channel \d+ |has timed out waiting/g)?.length === 2 && !entry.mayBeForged;
  const found = (connection ? channelError.exec(text) : isPlain ? warning.exec(text) : null)?.groups;
  const { vhost = connection?.vhost, queue, channel, rest = '' } = found ?? {};
  if (found === undefined || vhost === undefined) return undefined;
  const limit = /Timeout (?:value )?used: (\d+) ms/.exec(rest)?.[1];
  return {
    vhost,
    queue,
    user: connection?.user,
    channel,
    limit: limit === undefined ? undefined : Number(limit),
    time,
  };
}

const warning =
  /^Consumer .* on channel (?<channel>\d+) and queue '(?<queue>.*)' in vhost '(?<vhost>.*)' has timed out waiting(?<rest>.*)/s;
const channelError =
  /^operation none caused a channel exception \w+: [\w ]*acknowledgement on channel (?<channel>\d+) timed(?<rest>.*)/s;
