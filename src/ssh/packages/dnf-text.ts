import { CheckFailed } from '../../errors.js';
import type { Output } from '../host.js';
import type { InstalledPackages, PackageChange } from './package-manager.js';
import { rabbitVersion } from './package-version.js';

/** Reads what `installedScript` prints. Throws CheckFailed when the machine has no such package. */
export function parseInstalled(text: string, packageName: string, host: string): InstalledPackages {
  const packages = rowsOf(text, 'package')
    .toSorted()
    .map(([name = '', version = '', time]) => ({
      ...{ name, version, time: Number(time) },
    }));
  // After an interrupted transaction, both versions may be installed.
  const servers = packages.filter(({ name }) => name === packageName);
  const [first] = servers;
  if (first === undefined) {
    throw new CheckFailed(`${host} has no package ${packageName}`, {
      hint: 'If it was installed another way, use --packages command.',
    });
  }
  return {
    version: servers.map(({ version }) => version).join(' and '),
    rabbitmq: rabbitVersion(first.version),
    installedAt: Math.max(...servers.map(({ time }) => time)),
    held: isLocked(text, packageName),
    packages: packages.map(({ name, version }) => ({ name, version })),
  };
}

/** dnf 4 has one lock per line, `rabbitmq-server-0:4.0.5-1.el8.*`, with `!` for excludes. dnf 5 has TOML tables. */
function isLocked(text: string, packageName: string): boolean {
  if (text.split('\n').some((line) => line.startsWith(`${packageName}-`))) return true;
  const [, ...tables] = text.split(/^\[\[packages\]\]$/m);
  return tables.some((table) => table.includes(`name = "${packageName}"`) && !/comparator = "!="/.test(table));
}

/** Parses the output of `versionsScript`, newest first. `known` is true if dnf listed any available version. */
export function parseVersions(text: string): { readonly versions: readonly string[]; readonly known: boolean } {
  const available = text.split('\n').filter((line) => /^\d\S*-\S+$/.test(line));
  const installed = rowsOf(text, 'installed').map(([version = '']) => version);
  const versions = [...new Set([...available, ...installed])];
  return {
    versions: versions.toSorted((one, other) => numericCollator.compare(other, one)),
    known: available.length > 0,
  };
}

const numericCollator = new Intl.Collator('en', { numeric: true });

/**
 * Parses a transaction table (`name arch [epoch:]version repository size` under headings such as `Upgrading:`) and the
 * installed versions. Returns undefined if there is no table because dnf could not resolve the transaction.
 */
export function parseChanges(text: string): readonly PackageChange[] | undefined {
  if (text.trim() === '') return [];
  const [table, summary] = text.split(/^Transaction Summary:?$/m);
  if (table === undefined || summary === undefined) return /^Nothing to do\.$/m.test(text) ? [] : undefined;
  const old = new Map(rowsOf(text, 'was').map(([name = '', version]) => [name, version]));
  return sectionsOf(table).flatMap(([heading, rows]) => {
    if (!/^(Installing|Upgrading|Downgrading|Removing)\b/.test(heading)) return [];
    return rows.map(([name = '', , version = '']) => {
      const to = version.replace(/^\d+:/, '');
      return heading.startsWith('Removing') ? { name, from: to, to: undefined } : { name, from: old.get(name), to };
    });
  });
}

/** If a name is too long for its column, the row continues on the next line, indented further. */
function sectionsOf(table: string): readonly (readonly [string, readonly string[][]])[] {
  const sections: [string, string[][]][] = [];
  for (const line of table.split('\n')) {
    const rows = sections.at(-1)?.[1];
    if (/^\S.*:$/.test(line)) sections.push([line, []]);
    else if (/^ \S/.test(line)) rows?.push(line.trim().split(/\s+/));
    else if (/^ {2,}(?!replacing )\S/.test(line)) rows?.at(-1)?.push(...line.trim().split(/\s+/));
  }
  return sections;
}

/** Whether dnf failed because a repository did not answer. */
export const isFetchFailure = ({ stdout, stderr }: Output): boolean =>
  /Failed to download|Cannot download|Curl error|Librepo error|No more mirrors/i.test(`${stdout}${stderr}`);

/** Extracts dnf's error text, without progress output and suggested workarounds. */
export function dnfErrorText({ stdout, stderr }: Output): string {
  const lines = (stderr.trim() || stdout.trim()).split('\n').filter((line) => line.trim() !== '' && !noise.test(line));
  return [...new Set(lines)].slice(-12).join('\n');
}

const noise = new RegExp(
  [
    '^(Updating and loading|Repositories loaded|Last metadata|Total size|After this|The operation will|was |-+$)',
    '^(Ignoring repositories|You can try|  --skip|\\[\\d+/\\d+\\]| \\S.*%)',
  ].join('|'),
);

const rowsOf = (text: string, word: string): readonly string[][] =>
  text.split('\n').flatMap((line) => (line.startsWith(`${word} `) ? [line.trim().split(' ').slice(1)] : []));
