import { existsSync, statSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { DataError, UsageError } from '../errors.ts';
import { writingFile } from '../system/file-error.ts';
import { type Config, defaultConfigFile } from './config-file.ts';
import { EditableConfig } from './editable-config.ts';
import { type Environment, environmentLayer, flagLayer, type SettingsFlags } from './flags-and-env.ts';
import type { PasswordSource, TokenSource } from './layer.ts';
import { firstSetting } from './node-settings.ts';
import { writePrivate } from './private-file.ts';
import { readSecretFile } from './secrets.ts';
import { isTable, type Table } from './toml.ts';
import { expandHome } from './user-files.ts';

/** The keys of `[clusters.NAME]`. An undefined value is not written. */
export interface EntryKeys extends Table {
  readonly nodes?: readonly string[];
  readonly api: Table;
  readonly ssh: Table & { readonly host?: string | undefined; readonly port?: number | undefined };
}

/** What `connect` knows before it has asked the cluster. */
export interface NewEntry {
  readonly keys: EntryKeys;
  /** A secret that no lasting file, variable or command provides, so it needs a file of its own. */
  readonly secret?: { readonly key: 'password' | 'token'; readonly text: string };
}

export interface EntryFlags extends Omit<SettingsFlags, 'nodes'> {
  readonly 'password-env': string | undefined;
  readonly 'password-command': readonly string[] | undefined;
  readonly 'token-command': readonly string[] | undefined;
  readonly exec: readonly string[] | undefined;
  readonly 'port-forward': boolean;
}

export interface LoginQuestions {
  /** Absent without a terminal. */
  readonly ask: ((prompt: string, isSecret?: boolean) => Promise<string>) | undefined;
  readonly firstLine: () => Promise<string | undefined>;
}

/** Collects the settings of options and variables, and asks for a missing login. Throws UsageError or ConfigError. */
export async function describeEntry(
  flags: EntryFlags,
  env: Environment,
  { defaults }: Config,
  { ask, firstLine }: LoginQuestions,
): Promise<NewEntry> {
  const layers = [flagLayer(flags), environmentLayer(env)];
  const [api, ssh] = [layers.map((layer) => layer.api), layers.map((layer) => layer.ssh)];
  const general = layers.map((layer) => layer.general);
  const file = (key: 'ca' | 'cert' | 'key') => absolute(firstSetting(api, key)?.value);
  const [variable, argv, tokenArgv] = [flags['password-env'], flags['password-command'], flags['token-command']];
  const own: PasswordSource | undefined = variable
    ? { from: 'environment', variable }
    : argv && { from: 'command', argv };
  const loginLayer = api.find(({ token, username, password }) => token ?? username ?? password);
  const token: TokenSource | undefined = tokenArgv
    ? { from: 'command', argv: tokenArgv }
    : own === undefined
      ? loginLayer?.token?.value
      : undefined;
  let username = token ? undefined : firstSetting(api, 'username')?.value;
  const isOfUser = ({ username: other }: (typeof api)[number]) => other === undefined || other.value === username;
  let source = token ?? own ?? api.find((values) => values.password && isOfUser(values))?.password?.value;
  const usesDefaults = username === undefined && (defaults.api.username ?? defaults.api.token) !== undefined;
  if (ask && !token && !usesDefaults) {
    username ??= (await ask('User [guest]: ')).trim() || undefined;
    if (username !== undefined) source ??= { from: 'text', text: await ask(`Password for ${username}: `, true) };
  }
  const key = token ? 'token' : 'password';
  const text = await fleetingSecret(source, key, firstLine);
  if (text === '') throw new DataError('the password is empty, so nothing was saved');
  const keys = {
    api_only: firstSetting(general, 'apiOnly')?.value,
    longnames: firstSetting(general, 'longnames')?.value,
    api: {
      url: undefined,
      username,
      ...(source?.from === 'environment' && { [`${key}_env`]: source.variable }),
      ...(source?.from === 'command' && { [`${key}_command`]: source.argv }),
      ...(source?.from === 'file' && text === undefined && { [`${key}_file`]: absolute(source.file) }),
      ca: file('ca'),
      cert: file('cert'),
      key: file('key'),
      server_name: firstSetting(api, 'serverName')?.value,
      tls_min_version: firstSetting(api, 'tlsMinVersion')?.value,
      tunnel: firstSetting(api, 'tunnel')?.value,
      port_forward: flags['port-forward'] || undefined,
    },
    ssh: {
      host: firstSetting(ssh, 'host')?.value,
      port: firstSetting(ssh, 'port')?.value,
      user: firstSetting(ssh, 'user')?.value,
      exec: flags.exec,
    },
  };
  return { keys, ...(text !== undefined && { secret: { key, text } }) };
}

/** Reads a secret that a later command could not read again. */
async function fleetingSecret(
  source: PasswordSource | TokenSource | undefined,
  kind: string,
  firstLine: LoginQuestions['firstLine'],
): Promise<string | undefined> {
  if (source?.from === 'text' && /[\r\n]/.test(source.text))
    throw new UsageError('a file cannot hold a password with a line end', { hint: 'Use --password-env.' });
  if (source?.from === 'text') return source.text;
  if (source?.from === 'stdin') return (await firstLine()) ?? '';
  if (source?.from !== 'file') return undefined;
  const isPipe =
    /^\/(dev|proc)\/(?!shm\/)/.test(source.file) || statSync(source.file, { throwIfNoEntry: false })?.isFIFO();
  return isPipe ? readSecretFile(source.file, kind, `flag --${kind}-file`) : undefined;
}

const absolute = (file: string | undefined): string | undefined => file && resolve(expandHome(file));

/** Removes undefined values and empty tables. */
export function definedKeys(table: Table): Table {
  const entries = Object.entries(table).map(([key, value]) => [key, isTable(value) ? definedKeys(value) : value]);
  const isEmpty = (value: unknown) => value === undefined || (isTable(value) && Object.keys(value).length === 0);
  return Object.fromEntries(entries.filter(([, value]) => !isEmpty(value)));
}

/**
 * Saves the entry, as the default if it is the first. Its secret gets a new file, so that a kill cannot leave the old
 * entry with the new password. Throws ConfigError or FileError, and has then changed nothing.
 */
export async function saveEntry(file: string, name: string, { keys, secret }: NewEntry, env: Environment) {
  const before = await EditableConfig.open(file);
  const { clusters } = await before.parse();
  // Not beside the file of --config, which may be in a repository.
  const folder = join(dirname(defaultConfigFile(env)), 'secrets');
  let secretFile = join(folder, name);
  for (let count = 2; existsSync(secretFile); count++) secretFile = join(folder, `${name}-${count}`);
  const api: Table = { ...keys.api, ...(secret && { [`${secret.key}_file`]: secretFile }) };
  const added = await before.withCluster(name, definedKeys({ ...keys, api }));
  const after = clusters.size === 0 ? await added.withDefault(name) : added;
  const config = await after.parse();
  if (secret) await writingFile(secretFile, () => writePrivate(secretFile, `${secret.text}\n`));
  await after.save().catch(async (error: unknown) => {
    if (secret) await rm(secretFile, { force: true });
    throw error;
  });
  const { password, token } = clusters.get(name)?.layer.api ?? {};
  const old = (token ?? password)?.value;
  const isReplaced = old?.from === 'file' && dirname(old.file) === folder && old.file !== api.password_file;
  return { config, secretFile: secret && secretFile, unusedFile: isReplaced ? old.file : undefined };
}
