import { stripVTControlCharacters } from 'node:util';
import { reasonInLog } from '../../checks/tables/boot-failures.js';
import { type ConfigFile, isSecret, type PlacedSetting, placedSettings } from './config-files.js';

/**
 * Explains a failed boot: one line for each setting at fault, with its place and the remedy, and then the broker's own
 * lines. Every line starts with a newline.
 */
export function explainBootFailure(
  console: string,
  files: readonly ConfigFile[],
  hide: (text: string) => string,
): string {
  const lines = brokerLines(console);
  const text = lines.join('\n');
  const faults = [
    ...syntaxFaults(text, files),
    ...placedSettings(files).flatMap((setting) => {
      const remedy = remedyFor(setting, text);
      return remedy === undefined ? [] : [`${setting.place}: ${setting.name} ${hide(remedy)}`];
    }),
  ];
  const reason = faults.length === 0 ? reasonInLog(text) : undefined;
  const quoted = [...new Set(hide(text).replace(aftermath, '$1').split('\n'))]
    .slice(0, 20)
    .map((line) => `  ${line.slice(0, 300)}`);
  return [
    ...faults,
    ...(reason === undefined ? [] : [`Likely cause: ${reason}.`]),
    ...(lines.length === 0 ? [] : ['The broker says:', ...quoted]),
  ]
    .map((line) => `\n${line}`)
    .join('');
}

/** Whether the broker refuses a file's syntax, a key or a value's type. No missing mount, network or memory explains that. */
export function refusesConfigText(console: string, files: readonly ConfigFile[]): boolean {
  const text = brokerLines(console).join('\n');
  return syntaxFaults(text, files).length > 0 || /You've tried to set |Error transforming datatype for: /.test(text);
}

/** Drops the banner, stack traces and routine messages. Without times and pids, equal failures of several nodes merge. */
function brokerLines(console: string): readonly string[] {
  const lines = stripVTControlCharacters(console)
    .split('\n')
    .filter((line) => !/\[(debug|info|notice|warning)\]/.test(line));
  const firstError = lines.findIndex((line) => /\[error\]|BOOT FAILED/.test(line));
  return lines
    .slice(Math.max(0, firstError))
    .map((line) =>
      line
        .replace(/^[\d :.+TZ-]*\[\w+\]( <[\d.]+>)?/, '')
        .trim()
        .replace(/^- /, ''),
    )
    .filter((line) => !/^=*$|^\S+:\S+\/\d+(, line \d+)?$/.test(line));
}

/** The reports of Erlang's supervisors, which follow the broker's own explanation. */
const aftermath = /(BOOT FAILED.*?)\n(?:supervisor:|crasher:|BOOT FAILED: ).*/s;

function syntaxFaults(text: string, files: readonly ConfigFile[]): readonly string[] {
  const [, path, confLine] = /Syntax error in (\S+) after line (\d+)/.exec(text) ?? [];
  if (path !== undefined) return [`${path}:${confLine}: the syntax is wrong here or just below. Write KEY = VALUE.`];
  const terms = files.find((file) => file.path.endsWith('.config') && text.includes(file.path));
  const line = /\.config"?: (\d+):|\{(\d+),\s*erl_(?:parse|scan)/.exec(text);
  if (terms === undefined || line === null) return [];
  return [`${terms.path}:${line[1] ?? line[2]}: the syntax is wrong. Write one Erlang list that ends with a period.`];
}

/** Returns the rest of a sentence about a setting, if the broker's error names it. */
function remedyFor({ name, value }: PlacedSetting, text: string): string | undefined {
  const after = (words: string) => `\n${text}\n`.split(words)[1];
  const unknown = after(`You've tried to set ${name},`);
  if (unknown !== undefined) {
    const similar = /^.*\nDid you mean.*\n((?:[\w.$]+\n)+)/.exec(unknown)?.[1]?.trim().replaceAll('\n', ', ');
    return `is unknown to this version. Remove the line${similar ? `, or write one of: ${similar}` : ''}.`;
  }
  const mistyped = after(`Error transforming datatype for: ${name}\n`)?.split('\n')[0];
  if (mistyped !== undefined) {
    const values = /acceptable values are:? (.*)/.exec(mistyped)?.[1];
    return values
      ? `has a value that this version refuses. Write one of: ${values}`
      : `needs another value: ${mistyped}`;
  }
  const invalid = after(`\n${name} invalid, `)?.split('\n')[0];
  if (invalid !== undefined) {
    return /PEM/i.test(invalid)
      ? 'names no readable PEM file. Convert the file to PEM, or correct its path or permissions.'
      : `needs another value: ${invalid}`;
  }
  if (text.includes('MaxSizeAuth =< MaxMsgSize') && /(max_message_size|max_packet_size_authenticated)$/.test(name)) {
    return 'lets MQTT packets exceed the message size. Set mqtt.max_packet_size_authenticated to at most max_message_size.';
  }
  if (/decrypt|passphrase/.test(text) && isSecret(name) && value.includes(':')) {
    return 'has a colon, so the broker tries to decrypt it. Choose a value without a colon, or configure the passphrase.';
  }
  const port = /listen|\.port$/.test(name) ? /\d+$/.exec(value)?.[0] : undefined;
  if (port !== undefined && /eaddr|could_not_start_listener/.test(text) && new RegExp(`\\b${port}\\b`).test(text)) {
    return 'names a listener that cannot be opened. Write an address of this machine and a free port.';
  }
  const isNamed = /[._]/.test(name) && text.split(/[^\w.]+/).includes(name);
  return isNamed && !text.includes('Did you mean')
    ? "is named in the broker's error. Correct or remove it."
    : undefined;
}
