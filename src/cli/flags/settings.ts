import { parseJson } from '../../api/json.ts';
import { DataError, UsageError } from '../../errors.ts';
import { parseDuration, parseSize } from '../../text/quantities.ts';
import { jsonText, repeatedOption } from './input.ts';

/** `--set` and `--unset`, for the keys of a policy or the arguments of a queue. TAB offers `keys`. */
export const settingFlags = (noun: string, example: string, keys: readonly string[]) => ({
  set: {
    ...repeatedOption(
      'KEY=VALUE to add or change; the value is JSON, plain text, or a time or size such as 5m or 2GB',
      (word, name) => parseSetting(word, name, example),
    ),
    choices: keys.map((key) => `${key}=`),
  },
  unset: { ...repeatedOption(`${noun} to remove`, (word, name) => parseKey(word, name, example)), choices: keys },
});

function parseSetting(word: string, name: string, example: string): readonly [key: string, value: unknown] {
  const [, key, value = ''] = /^([^=]+)=(.*)$/s.exec(word) ?? [];
  if (key === undefined) throw new UsageError(`--${name} takes KEY=VALUE, such as ${example}=1000, not "${word}"`);
  // A second pair would otherwise become a part of the first value.
  if (/^[^["{][^,]*,\s*[a-z-]+=/.test(value))
    throw new UsageError(`--${name} takes one key, not "${word}"`, {
      hint: `Repeat --${name} for each key. If you mean one value that contains a comma, put it in double quotes.`,
    });
  const isJson = (nameKeys.test(key) ? /^"/ : /^(["[{]|(true|false|-?(0|[1-9]\d*)(\.\d+)?)$)/).test(value);
  return [
    key,
    isJson ? jsonText(value, `the value of ${key}`).parse((json) => parseJson(json, true)) : withUnit(key, value),
  ];
}

/** A name is text, even if it looks like a number. */
const nameKeys = /^(x-)?dead-letter-(exchange|routing-key)$/;
/** The keys that the broker takes in ms. max-age has its own units. */
const timeKeys = /^(x-)?(message-ttl|expires|consumer-(disconnected-)?timeout|delayed-retry-(min|max))$/;
const sizeKeys = /^(x-)?(max-length|max-in-memory|stream-max-segment-size|stream-filter-size)-bytes$/;

/** Converts a time or a size to the broker's number. Throws DataError with the exit code of a refused policy. */
function withUnit(key: string, text: string): string | number {
  const isTime = timeKeys.test(key);
  if (!isTime && !sizeKeys.test(key)) return text;
  const amount = isTime ? parseDuration(text, 'millisecond') : parseSize(text);
  if (amount !== undefined && Number.isSafeInteger(amount)) return amount;
  const expected = isTime ? 'milliseconds, or a time such as 30s, 5m or 7d' : 'bytes, or a size such as 500MB or 2GiB';
  throw new DataError(`${key} takes ${expected}, not "${text}"`, { exitCode: 69 });
}

function parseKey(word: string, name: string, example: string): string {
  if (/^[^=,\s]+$/.test(word)) return word;
  throw new UsageError(`--${name} takes one key, such as ${example}, not "${word}"`, {
    hint: `Repeat --${name} for each key.`,
  });
}
