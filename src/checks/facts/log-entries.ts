// Splits a broker's log into entries, as scripts/log-entries.sh does on a node. A client's name may have line ends and
// any words, so only the start of an entry is the broker's own.
import { withoutColours } from '../../machines/containers/container-log.ts';
import { isJson } from '../../text/hide-secrets.ts';

export interface LogEntry {
  /** As the log has it. Empty for a line without a time, as on stderr. */
  readonly time: string;
  readonly level: string;
  /** The message, with its line ends. */
  readonly text: string;
  /** Its lines in the log. */
  readonly lines: readonly string[];
}

/** Reads text and JSON. Since 3.9, all lines of an entry repeat its time and process; 3.8 puts only a detail below a heading. */
export function logEntries(log: string): readonly LogEntry[] {
  const entries: { time: string; level: string; text: string; lines: string[] }[] = [];
  let last = '';
  for (const line of withoutColours(log).split('\n')) {
    const [prefix = '', time = '', level = ''] = linePrefix.exec(line) ?? [];
    const text = line.slice(prefix.length + (prefix === '' ? 0 : 1));
    const open = entries.at(-1);
    const isOld = oldLine.test(last);
    // With time_format = lager_default, later versions have the times of 3.8, but repeat them.
    const repeats = prefix !== '' && prefix === last;
    if (open && (isOld ? (prefix === '' || repeats) && open.text.endsWith(':') : repeats)) {
      open.text += `\n${text}`;
      open.lines.push(line);
    } else {
      entries.push({ time, level, text, ...fieldsOfJson(line), lines: [line] });
      last = prefix;
    }
  }
  return entries;
}

const linePrefix = /^(\d{4}-[\d :.+TZ-]{5,30}|\d{10,16}) \[(\w+)\](?: <[\d.]+>)?/;
const oldLine = /^\d{4}-[\d-]+ [\d:]+\.\d{3} \[/;

/** Returns ms, or NaN. `zone`, such as `+0100`, is for the times of 3.8, which have none. */
export function timeOfEntry(time: string, zone: string): number {
  const [, day, clock, offset = zone] = /^(\S+)[ T]([\d:]{8}(?:\.\d+)?)(Z|[+-]\d\d:\d\d)?/.exec(time) ?? [];
  return Date.parse(`${day}T${clock}${offset}`);
}

/** The settings can rename the keys. */
function fieldsOfJson(line: string): Partial<LogEntry> {
  if (!line.startsWith('{"') || !isJson(line)) return {};
  const record: Record<string, unknown> = JSON.parse(line);
  const texts = Object.values(record).filter((value) => typeof value === 'string');
  const epoch = Object.values(record).find((value) => typeof value === 'number' && value > 1e9);
  const time = texts.find((text) => /^\d{4}-[\d :.+TZ-]+$/.test(text)) ?? String(epoch ?? '');
  const [longest = ''] = texts.filter((text) => text !== time).toSorted((one, other) => other.length - one.length);
  return { time, level: String(record.level ?? ''), text: String(record.msg ?? longest) };
}

/** True if 3.8 wrote a part of the log. It does not mark further lines, so a name can imitate a whole entry. */
export const allowsForgedEntries = (log: string): boolean => log.split('\n').some((line) => oldLine.test(line));

/** True if the entry repeats what a client chose, such as its login name. No such entry tells the state of the node. */
export const isAboutClient = (entry: LogEntry): boolean =>
  entry.time !== '' && (ofClient.test(entry.text) || namesOfClient.test(entry.text));

/** True if the entry is about the connection of one client. */
export const isOfClient = ({ text }: LogEntry): boolean =>
  ofClient.test(text) || /^(?:TLS server: |\{tls_alert,)/.test(text);

const ofClient =
  /^(?:(?:(?:channel )?error on|accept\w+|closing) [\w. -]*connection|connection (?:<|from |\S+ -> )|HTTP access denied|(?:web )?(?:MQTT|STOMP) |consumer |FORMATTER CRASH)/i;
const namesOfClient = /^(?:Ranch listener [^\n]* connection process|[^\n]*\b(?:queue|exchange|user|client id) ['"])/i;

export const withoutClientEntries = (log: string): string =>
  logText(logEntries(log).filter((entry) => !isAboutClient(entry)));

/** For a log whose start is cut off, perhaps inside an entry. The cut may have taken the prefix of the first line. */
export function withoutCutEntry(log: string): string {
  const entries = logEntries(log);
  return logText(entries.slice(entries[0]?.time === '' ? 2 : 1));
}

export const logText = (entries: readonly LogEntry[]): string => entries.flatMap(({ lines }) => lines).join('\n');
