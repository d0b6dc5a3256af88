import { settingsOfConf, settingsOfTerms } from '../../checks/tables/config-settings.js';
import { redactText } from '../../ssh/redact.js';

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

export const isSecret = (name: string): boolean =>
  /(pass|password|passphrase|passcode|secret|secret_key|token|cookie|_bind)$/i.test(name);

/** Returns a function that removes secrets from the broker's words: a failing broker prints the values that it refuses. */
export function secretHider(
  files: readonly ConfigFile[],
  environment: Readonly<Record<string, string>>,
): (text: string) => string {
  const variables = Object.entries(environment).map(([name, value]) => ({ name, value }));
  const secrets = [...placedSettings(files), ...variables]
    .filter(({ name }) => isSecret(name))
    // The broker splits a value at a colon, and prints the strings of a term separately.
    .flatMap(({ value }) => [value, ...value.split(/[:"]/)])
    .filter((secret) => /[\p{L}\d]/u.test(secret) && !/^(encrypted|true|false|none)$/.test(secret))
    .toSorted((one, other) => other.length - one.length)
    .map((secret) => new RegExp(`(?<!\\w)${secret.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&')}(?!\\w)`, 'g'));
  return (text) =>
    redactText(secrets.reduce((rest, secret) => rest.replace(secret, '***'), text))
      .replace(/((?:password|secret|token)\w*(?:">>)?\s*(?:,|=>)\s*(?:<<)?)"(?:[^"\\]|\\.)*"/gi, '$1"***"')
      .replace(/<<\d+(?:,\s*\d+)+/g, '<<***');
}
