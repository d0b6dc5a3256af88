import { hideInBrokerOutput, isSecretSetting } from '../../text/hide-secrets.ts';
import { settingsOfConf, settingsOfTerms } from '../../versions/config-settings.ts';

/** A configuration file that the trial's broker read. It may hold secrets. */
export interface ConfigFile {
  readonly path: string;
  readonly content: string;
}

export interface PlacedSetting {
  readonly name: string;
  readonly value: string;
  /** `/etc/rabbitmq/rabbitmq.conf:7`. */
  readonly place: string;
}

/** Lists the settings of all files, in the order in which the broker reads them. */
export const placedSettings = (files: readonly ConfigFile[]): readonly PlacedSetting[] =>
  files.flatMap(({ path, content }) => {
    const lines = content.split('\n');
    if (!path.endsWith('.config')) {
      return lines.flatMap((line, index) =>
        settingsOfConf(line).map(({ name, value }) => ({ name, value, place: `${path}:${index + 1}` })),
      );
    }
    return settingsOfTerms(content).map(({ name, value }) => {
      const key = name.slice(name.lastIndexOf('.') + 1);
      const index = lines.findIndex((line) => line.replace(/%.*/, '').includes(key));
      return { name, value, place: `${path}:${index + 1}` };
    });
  });

/** Lists the strings of a JSON value, each with its nearest key. */
function stringsOf(value: unknown, name = ''): readonly { name: string; value: string }[] {
  if (typeof value === 'string') return [{ name, value }];
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => stringsOf(inner, Array.isArray(value) ? name : key));
}

/** Returns a function that removes secrets from the broker's output: a failing broker prints the values that it refuses. */
export function secretHider(
  files: readonly ConfigFile[],
  environment: Readonly<Record<string, string>>,
  parameters: readonly unknown[],
): (text: string) => string {
  const expand = (value: string) => value.replace(/\$\((\w+)\)/g, (all, name: string) => environment[name] ?? all);
  const secrets = [...placedSettings(files), ...stringsOf([environment, parameters])]
    .filter(({ name }) => isSecretSetting(name))
    // The broker splits a value at a colon, and prints the strings of a term separately.
    .flatMap(({ value }) => [value, ...expand(value).split(/[:"]/)])
    .filter((secret) => /[\p{L}\d]/u.test(secret) && !/^(encrypted|true|false|none)$/.test(secret));
  return (text) => hideInBrokerOutput(text, secrets);
}

/**
 * Whether a plan may show a setting's value. A misspelt or unknown key may hold a password too, so only numbers, plain
 * words, addresses and paths are shown, and only under a harmless name.
 */
export function isHarmless({ name, value }: Pick<PlacedSetting, 'name' | 'value'>): boolean {
  const isPath = /^"?\/[\w./-]*"?$/.test(value);
  if (/^(true|false|none|\[\])$/.test(value) || (isPath && /(file|dir)$/.test(name))) return true;
  if (isSecretSetting(name) || /pas|pw|psw|sec(?!ond)|tok|cook|key|cred|bind|salt/i.test(name)) return false;
  return isPath || /^(\[?-?[\d.:,]+\]?|[\d.]+ ?[A-Za-z]{1,3}|[a-z_]+|tlsv[\d.]+)$/.test(value);
}

/** Like `secretHider`, and also hides each value that a plan would not show. */
export function strictHider(files: readonly ConfigFile[]): (text: string) => string {
  const values = placedSettings(files).flatMap((setting) => (isHarmless(setting) ? [] : setting.value));
  const parts = values.flatMap((value) => [value, ...value.split('"').filter((_, index) => index % 2 === 1)]);
  const known = parts.filter((part) => /[\p{L}\d]/u.test(part));
  const hide = secretHider(files, {}, []);
  return (text) => hideInBrokerOutput(hide(text), known);
}
