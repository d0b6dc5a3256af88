import { visible } from '../../format/visible.ts';
import { hideInLog } from '../../text/hide-secrets.ts';
import { importErrorInWords } from './import-error.ts';
import { isAboutClient, type LogEntry, logEntries, withoutClientEntries } from './log-entries.ts';

export interface CrashReason {
  /** A failed boot, the report of a process or its supervisor, or any other logged error. */
  readonly kind: 'boot' | 'crash' | 'error';
  /** As the log has it, to the millisecond. Empty for a line without a time, as on stderr. */
  readonly time: string;
  /** One line without secrets, stack traces or the wrappers of supervisors: `wal_checksum_validation_failure`. */
  readonly text: string;
  /** The boot has failed as an import of definitions does. */
  readonly isOfImport?: true;
}

/** Takes the reason out of each Erlang crash report, failed boot and error in a broker's output, oldest first. */
export function crashReasons(log: string): readonly CrashReason[] {
  // Secrets are hidden first: a single line of a key, or half a URI, is no longer recognisable.
  const lines = hideInLog(withoutClientEntries(log), []).split('\n').map(parseLine);
  const ofImports = new Set<string | undefined>();
  return lines
    .flatMap((line, index): readonly CrashReason[] => {
      const start = startOfReason(line, lines[index - 1]);
      if (start === undefined) return [];
      const term = innermost(joinLines(start.rest, line, lines.slice(index + 1, index + 30)));
      const words = importErrorInWords(term);
      if (words && start.kind === 'boot') {
        ofImports.add(words);
        return [{ kind: start.kind, time: line.time, text: shorten(words), isOfImport: true }];
      }
      // The process that has booted crashes with the same term.
      if (ofImports.has(words)) return [];
      return saysNothing.test(term) ? [] : [{ kind: start.kind, time: line.time, text: shorten(term) }];
    })
    .concat(logEntries(log).flatMap(clientError))
    .toSorted((one, other) => one.time.localeCompare(other.time));
}

/** Whatever words its names have, such an entry is one plain error. Only a connection's heading needs its further lines. */
function clientError(entry: LogEntry): readonly CrashReason[] {
  if (!errorLevel.test(entry.level) || !isAboutClient(entry) || entry.lines[0]?.startsWith('{')) return [];
  const [first = '', ...more] = entry.text.slice(0, 5000).split('\n');
  const text = headingOfClient.test(first) ? `${first} ${more.join('\n').trim()}` : first;
  return [{ kind: 'error', time: entry.time.slice(0, 23), text: shorten(visible(hideInLog(text, []))) }];
}

const errorLevel = /^(?:erro|crit|alert|emer)/;
const headingOfClient = /^(?:(?:closing|Error on) AMQP|Channel error on) connection /;

/** Returns the newest distinct reasons with their times. Plain errors get only the room that crashes leave. */
export function logExcerpt(log: string, limit: number): readonly string[] {
  const reasons = crashReasons(log);
  const distinct = [...new Map(reasons.map((reason) => [reason.text, reason])).values()];
  const newest = reasons.filter((reason) => distinct.includes(reason));
  const chosen = newest.toSorted((one, other) => Number(other.kind === 'error') - Number(one.kind === 'error'));
  return newest
    .filter((reason) => chosen.slice(-limit).includes(reason))
    .map(({ kind, time, text }) => `${time.slice(0, 19)} ${labels[kind]}${text}`.trim());
}

const labels = { boot: 'BOOT FAILED: ', crash: 'crash: ', error: '' };

interface Line {
  /** Time, level and process. All lines of one message have the same prefix. */
  readonly prefix: string;
  readonly time: string;
  readonly text: string;
}

function parseLine(whole: string): Line {
  const line = whole.slice(0, 5000).trimEnd();
  const [prefix = '', time = ''] = /^(\d{4}-[\d :.+TZ-]{5,30}) \[\w+\](?: <[\d.]+>)?/.exec(line) ?? [];
  return { prefix, time: time.slice(0, 23), text: line.slice(prefix === '' ? 0 : prefix.length + 1) };
}

function startOfReason({ prefix, text }: Line, previous: Line | undefined) {
  const isError = /\[(erro|crit|alert|emer)/.test(prefix);
  if (prefix !== '' && !isError) return undefined;
  for (const [kind, marker] of markers) {
    const found = marker.exec(text);
    if (found !== null) return { kind, rest: text.slice(found.index + found[0].length) };
  }
  const beginsMessage = isError && prefix !== previous?.prefix && /^(?:[^\s*=]| {2}- )/.test(text);
  return beginsMessage ? ({ kind: 'error', rest: text } as const) : undefined;
}

/** src/checks/machine/scripts/log-tail.sh looks for the same words. */
const markers = [
  ['boot', /^BOOT FAILED:?|\.\.\.\{exit,\{\d+,|\{application_start_failure,\w+,/],
  ['crash', /^ +(?:exception (?:exit|error|throw)|reason):|^\*\* Reason for termination =+/],
  ['crash', /\b(?:exit|exited|crashed|terminated) with reason:?/],
] as const;

/** Erlang indents the further lines of a term. A heading is followed by its text. */
function joinLines(start: string, { prefix }: Line, following: readonly Line[]): string {
  let joined = start.trim();
  for (const { prefix: own, text } of following) {
    if (joined === '') joined = text.replace(/^(?:=+$|\*\* |(?:Error|Exception) during startup:)/, '').trim();
    else if ((own !== '' && own !== prefix) || !text.startsWith(' ') || nextField.test(text)) break;
    else joined += `${joined.endsWith(',') ? '' : ' '}${text.trim()}`;
  }
  return joined;
}

const nextField = /^ +(?:in function|in call from|\w+:(?: |$)|[^\s"]+\/\d+)/;

/** Each supervisor and application wraps the reason of its child, and appends its own arguments. */
function innermost(reason: string): string {
  const inner = reason.replace(wrappers, '');
  const term = inner === reason || /^\w+ \w/.test(inner) ? inner : firstTerm(inner);
  // The arguments in a stack trace may be messages or passwords.
  return term.replace(/^\{(\w+),\[\{(\w+),(\w+),(?:\[|\d+,\[).*/, '$1 in $2:$3').replace(/( matching \S+?)\(.*/, '$1');
}

const wrappers =
  /^(?:(?:exit|error|throw):|\{(?=\{)|\{(?:error|shutdown|'EXIT'|failed_to_start_child,\w+),|\{badmatch,(?=\{error,)|\{\w+,(?=\{bad_return,)|\{bad_return,\{\{\w+,start,\[normal,\[\]\]\},)+/;

function firstTerm(text: string): string {
  let depth = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|'[^']*'|<<|>>|[{}[\],]/g)) {
    if (['{', '[', '<<'].includes(token)) depth += 1;
    if (['}', ']', '>>'].includes(token)) depth -= 1;
    if (depth < 0 || (depth === 0 && token === ',')) return text.slice(0, index);
  }
  return text;
}

/** Never cuts a word or a string in two: a caller may still have to recognise it as a secret. */
function shorten(text: string): string {
  if (text.length <= 300) return text;
  const [closed = ''] = /^(?:[^"]|"[^"]*")*/.exec(text.slice(0, 300)) ?? [];
  return `${closed.replace(/[^\s,]*$/, '')}…`;
}

/** Helper programs end with `{port_died,normal}` when systemd stops a booting broker. */
const saysNothing = /^(?:|normal|shutdown|stopped|reached_max_restart_intensity|\{port_died,normal\})$/;
