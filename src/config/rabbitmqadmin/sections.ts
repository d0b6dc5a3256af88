import { ConfigError } from '../../errors.js';
import { syntaxError } from '../syntax-error.js';
import { isTable, lineFinder, parseToml, type Table } from '../toml.js';
import { parseIni, type Sections } from './ini.js';

export type Generation = 'v1' | 'v2';

/** A section of rabbitmqadmin's config file. */
export interface Section {
  readonly name: string;
  /** All values as text. */
  readonly values: Readonly<Record<string, string | undefined>>;
  /** Builds the error for an invalid value. */
  error(key: string, reason: string): ConfigError;
}

/** Reads v1's INI or v2's TOML. Throws ConfigError with the line of a syntax error. */
export async function parseSections(
  text: string,
  file: string,
): Promise<{ sections: Section[]; generation: Generation }> {
  const table = await parseIfV2(text, file);
  const parsed = table === undefined ? parseIni(text, file) : tomlSections(table, text, file);
  const sections = [...parsed].map(
    ([name, entries]): Section => ({
      name,
      values: Object.fromEntries([...entries].map(([key, { value }]) => [key, value])),
      error: (key, reason) => {
        const line = entries.get(key)?.line ?? 1;
        const beforeValue = /^[^=:]*[=:]\s*/.exec(text.split('\n')[line - 1] ?? '')?.[0] ?? '';
        return syntaxError(text, { file, line, column: beforeValue.length + 1 }, `${key} ${reason}`);
      },
    }),
  );
  return { sections, generation: table === undefined ? 'v1' : 'v2' };
}

/** The content decides, not the parser: almost every broken TOML file is valid INI with another meaning. */
async function parseIfV2(text: string, file: string): Promise<Table | undefined> {
  const lines = text.split('\n').map((line) => line.trim());
  const has = (pattern: RegExp): boolean => lines.some((line) => pattern.test(line));
  const isV2 =
    has(/^(tls|scheme|virtual_host|table_style|non_interactive|quiet|(ca|client)_\w+_path)\s*[=:]/) ||
    has(/^(?!password)\w+\s*[=:]\s*["'‘’‚“”„]/i) ||
    // A v1 password may begin with a quote.
    (has(/^password\s*=\s*["'‘’‚“”„]/) && !has(/^(hostname|username|base_uri)\b/i));
  if (isV2) return parseToml(text, file);
  if (has(/^ssl/i) || has(/^\[DEFAULT\]/)) return undefined;
  return parseToml(text, file).catch((error: unknown) => {
    if (error instanceof ConfigError) return undefined;
    throw error;
  });
}

function tomlSections(table: Table, text: string, file: string): Sections {
  const lineOf = lineFinder(text);
  const fail = (path: readonly string[], reason: string): never => {
    throw syntaxError(text, { file, line: lineOf(path), column: 1 }, reason);
  };
  return new Map(
    Object.entries(table).map(([name, section]) => {
      if (!isTable(section)) return fail([name], 'expected a section, such as [production]');
      const entries = Object.entries(section).map(([key, value]) => {
        if (isTable(value))
          fail([name, key], 'sections cannot be nested: put a name with dots in quotes, as in ["mq.prod"]');
        return [
          key,
          { value: Array.isArray(value) ? JSON.stringify(value) : String(value), line: lineOf([name, key]) },
        ] as const;
      });
      return [name, new Map(entries)];
    }),
  );
}
