import { syntaxError } from '../syntax-error.js';

export interface Entry {
  readonly value: string;
  readonly line: number;
}

/** The entries of each section, by key. */
export type Sections = ReadonlyMap<string, ReadonlyMap<string, Entry>>;

type Fail = (line: number, reason: string) => never;

/**
 * Parses INI like Python's ConfigParser: `key = value` or `key: value`, keys in any case, comments on lines of their own,
 * [DEFAULT] for all sections, `%%` and `%(key)s`. Throws ConfigError with the line.
 */
export function parseIni(text: string, file: string): Sections {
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
