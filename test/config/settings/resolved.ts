import { describe, expect, it } from 'vitest';
import { parseConfig } from '../../../src/config/config-parser.ts';
import type { PasswordSource } from '../../../src/config/layer.ts';
import { type Environment, resolveSettings, type Settings, type SettingsFlags } from '../../../src/config/settings.ts';

export interface Row {
  readonly flags?: SettingsFlags;
  readonly env?: Environment;
  /** Text of the config file; none by default. */
  readonly file?: string;
  readonly hostname?: string;
  readonly fqdn?: string;
  readonly commandTimeout?: number;
  /** `value | origin`, or the value alone. */
  readonly is: Readonly<Record<string, string>>;
}

/** Defines one test per row: the settings that result from its flags, variables and config file. */
export function settingsOf(title: string, rows: Readonly<Record<string, Row>>): void {
  describe(title, () => {
    for (const [name, row] of Object.entries(rows)) {
      it(name, async () => {
        const shown = show(await resolved(row));
        for (const [key, wanted] of Object.entries(row.is)) {
          const actual = shown[key] ?? `no such setting: ${key}`;
          expect(`${key}: ${wanted.includes(' | ') ? actual : actual.split(' | ')[0]}`).toBe(`${key}: ${wanted}`);
        }
      });
    }
  });
}

export async function resolved({
  flags = {},
  env = {},
  file: text,
  hostname = 'lap',
  fqdn,
  commandTimeout,
}: Omit<Row, 'is'>): Promise<Settings> {
  const { config } = await parseConfig(text ?? '', 'c.toml');
  return resolveSettings({ flags, env, config, machine: { hostname, user: 'me', fqdn }, commandTimeout });
}

function show(settings: Settings): Record<string, string> {
  const [node] = settings.nodes;
  const member = settings.forMember('rabbit@mq7');
  const all: Record<string, { value: unknown; origin: string }> = {
    cluster: settings.cluster,
    node: node.name,
    longnames: settings.longnames,
    apiOnly: settings.apiOnly,
    timeout: settings.timeout,
    ...settingsIn(node.api),
    ...Object.fromEntries(Object.entries(node.ssh).map(([key, value]) => [`ssh.${key}`, value])),
  };
  return {
    ...Object.fromEntries(Object.entries(all).map(([key, { value, origin }]) => [key, `${text(value)} | ${origin}`])),
    nodes: settings.nodes.map(({ name }) => text(name.value)).join(' '),
    nodeGiven: String(settings.nodeGiven),
    credentialsGiven: String(node.api.credentialsGiven),
    fixed: String(node.api.fixed),
    'member url': member.api.url.value,
    'member ssh': text(member.ssh.host.value),
  };
}

function settingsIn(values: object): Record<string, { value: unknown; origin: string }> {
  return Object.fromEntries(Object.entries(values).filter(([, value]) => typeof value === 'object'));
}

function text(value: unknown): string {
  if (value === undefined) return '-';
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return String(value);
  const source = value as PasswordSource;
  return Object.values(source).flat().join(' ');
}
