import { ConfigError } from '../../errors.ts';
import { isTable, lineFinder, parseToml, syntaxError, type Table } from '../toml.ts';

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

export interface Entry {
  readonly value: string;
  readonly line: number;
}

/** The entries of each section, by key. */
type Sections = ReadonlyMap<string, ReadonlyMap<string, Entry>>;

type Fail = (line: number, reason: string) => never;

/**
 * Parses INI like Python's ConfigParser: `key = value` or `key: value`, keys in any case, comments on lines of their own,
 * [DEFAULT] for all sections, `%%` and `%(key)s`. Throws ConfigError with the line.
 */
function parseIni(text: string, file: string): Sections {
  const lines = text.split('\n');
  const fail: Fail = (line, reason) => {
    throw syntaxError(text, { file, line, column: (lines[line - 1] ?? '').search(/\S/) + 1 }, reason);
  };
  const sections = readSections(lines, fail);
  const defaults = sections.get('DEFAULT') ?? [];
  sections.delete('DEFAULT');
  return new Map([...sections].map(([name, own]) => [name, interpolate(new Map([...defaults, ...own]), fail)]));
}

function readSections(lines: readonly string[], fail: Fail): Map<string, Map<string, Entry>> {
  const sections = new Map<string, Map<string, Entry>>();
  let section: Map<string, Entry> | undefined;
  let last: { readonly line: number; readonly indent: number } | undefined;
  for (const [index, raw] of lines.entries()) {
    const [line, content, indent] = [index + 1, raw.trim(), raw.search(/\S/)];
    if (/^([#;]|$)/.test(content)) continue;
    const header = /^\[(.+)\]/.exec(content)?.[1];
    if (last !== undefined && indent > last.indent) {
      // ConfigParser would make it a part of the value above, and so lose an indented `ssl = True`.
      fail(line, `this line is indented, so it continues the value in line ${last.line}: remove the indentation`);
    }
    if (header !== undefined) {
      if (header !== 'DEFAULT' && sections.has(header)) fail(line, 'this section is defined twice');
      section = sections.get(header) ?? new Map();
      sections.set(header, section);
      last = undefined;
      continue;
    }
    const separator = content.search(/[=:]/);
    if (section === undefined) fail(line, 'expected a section, such as [production]');
    if (separator < 1) fail(line, 'expected key = value');
    const key = content.slice(0, separator).trim().toLowerCase();
    if (section.has(key)) fail(line, 'this key is set twice');
    section.set(key, { value: content.slice(separator + 1).trim(), line });
    last = { line, indent };
  }
  return sections;
}

/** Ends circles, and references that multiply. */
const maxReferences = 100;

function interpolate(section: ReadonlyMap<string, Entry>, fail: Fail): Map<string, Entry> {
  let references = 0;
  const expand = ({ value, line }: Entry): string =>
    value.replace(/%(?:%|\(([^)%]+)\)s)?/g, (match, key: string | undefined) => {
      if (match === '%%') return '%';
      if (key === undefined) fail(line, 'a percent sign must be written as %%');
      if (++references > maxReferences) fail(line, '%(…)s refers to itself, or is used too often');
      if (key.toLowerCase() === 'password') fail(line, '%(password)s would copy the password');
      return expand(section.get(key.toLowerCase()) ?? fail(line, '%(…)s names a key that is not set'));
    });
  // The password is not imported, so its percent signs do not matter.
  return new Map(
    [...section].map(([key, entry]) => [key, key === 'password' ? entry : { ...entry, value: expand(entry) }]),
  );
}
