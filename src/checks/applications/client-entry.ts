import { shownName } from '../../format/visible.ts';
import { logEntries, timeOfEntry } from '../facts/log-entries.ts';

/** An entry that `select_refusals` keeps. */
export interface ClientEntry {
  /** In ms. */
  readonly time: number;
  /** What follows the heading of an AMQP connection, or else the whole message. Only its start is certainly the broker's own. */
  readonly text: string;
  /** The facts of that heading. */
  readonly connection?: LoggedConnection;
  /** The log is of 3.8, where a name can imitate a whole entry. */
  readonly mayBeForged: boolean;
}

interface LoggedConnection {
  /** Undefined inside the node: for shovels, federation links and requests over HTTP, such as rabbitctl's own. */
  readonly host: string | undefined;
  readonly user: string | undefined;
  readonly vhost: string | undefined;
  readonly state: string | undefined;
}

/**
 * `zone`, such as `+0100`, is for the times of 3.8, which have none. Returns undefined for an entry without a time,
 * and for one that a crafted connection name gives two readings.
 */
export function parseEntry(line: string, zone: string): ClientEntry | undefined {
  const [entry] = logEntries(line.replace(/^\?/, ''));
  const time = timeOfEntry(entry?.time ?? '', zone);
  if (entry === undefined || Number.isNaN(time)) return undefined;
  const text = entry.text.replaceAll('\x1f', '\n');
  const mayBeForged = line.startsWith('?');
  const start = headingStart.exec(text);
  if (start === null) return { time, text, mayBeForged };
  const [, host, hasName] = start;
  // With the setting single_line, a comma stands for each line end.
  const separator = text.includes('\n') ? (hasName ? '\\n' : '\\s') : hasName ? ', ' : ',?\\s';
  const ends = [...text.matchAll(new RegExp(`\\)(?:, channel \\d+)?:${separator}`, 'g'))];
  const [end] = ends;
  // The entry of a normal close has no detail, so all that looks like one is a part of the name.
  if (end === undefined || (hasName && ends.length > 1) || /^inf/i.test(entry.level)) return undefined;
  const connection = { host, ...factsOf(text.slice(0, end.index)) };
  return { time, text: text.slice(end.index + end[0].length).trimStart(), connection, mayBeForged };
}

/** `user app from 10.0.0.9`, as far as the entry says. */
export function clientOf({ connection, text }: ClientEntry): string {
  const { user, host = / and peer (\S+):\d+$/.exec(text)?.[1] } = connection ?? {};
  return [user && `user ${shownName(user)}`, host && `from ${shownName(host)}`].filter(Boolean).join(' ');
}

const headingStart =
  /^(?:Channel error on|Error on AMQP|closing AMQP) connection (?:<[\d.]+> )?\(?(?:(\S+):\d+ -> \S+:\d+( - )?)?/;

/** The client's name for its connection comes first, so this reads from the end. */
function factsOf(heading: string): Omit<LoggedConnection, 'host'> {
  const state = /, state: (\w+)$/.exec(heading)?.[1];
  if (state === 'starting') return { user: undefined, vhost: undefined, state };
  const user = /^.*, user: '(.*?)'(?:, state: \w+|, duration: '[^']*')?$/s.exec(heading)?.[1];
  const hasVhost = user !== undefined && state !== 'tuning' && state !== 'opening';
  return { user, vhost: hasVhost ? /^.*, vhost: '(.*?)', user: '/s.exec(heading)?.[1] : undefined, state };
}
