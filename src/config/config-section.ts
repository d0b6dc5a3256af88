import { dirname, resolve } from 'node:path';
import { ConfigError } from '../errors.ts';
import { isWindowsNull, nullDevice } from '../system/platform.ts';
import { nearest } from '../text/nearest.ts';
import { parseDuration } from '../text/quantities.ts';
import type { OAuthClient, PasswordSource, SecretSource, TokenSource, UsernameSource } from './layer.ts';
import { isTable, type Table } from './toml.ts';
import { expandHome } from './user-files.ts';

export interface ConfigSource {
  readonly file: string;
  readonly line: (path: readonly string[]) => number;
}

/** Reader for one table of the config file. Every method throws ConfigError with file and line for an invalid value. */
export class ConfigSection {
  readonly #source: ConfigSource;
  readonly #path: readonly string[];
  readonly #table: Table;

  constructor(source: ConfigSource, path: readonly string[], table: Table) {
    this.#source = source;
    this.#path = path;
    this.#table = table;
  }

  /** `clusters.prod`. */
  get name(): string {
    return this.#path.map((part) => (/^[\w-]+$/.test(part) ? part : JSON.stringify(part))).join('.');
  }

  get keys(): readonly string[] {
    return Object.keys(this.#table);
  }

  /** `clusters.prod in FILE:7`. */
  origin(key: string, section: string = this.name): string {
    return `${section} in ${this.#source.file}:${this.#line(key)}`;
  }

  /** Refuses every other key. */
  allow(...names: readonly string[]): this {
    for (const key of this.keys.filter((name) => !names.includes(name))) {
      const suggestion = nearest(key, names);
      throw this.error(
        key,
        `unknown key '${key}'${this.name && ` in ${this.name}`}`,
        `${suggestion ? `Did you mean ${suggestion}? ` : ''}Known: ${names.join(', ')}.`,
      );
    }
    return this;
  }

  error(key: string, reason: string, hint?: string): ConfigError {
    return new ConfigError(`${this.#source.file}:${this.#line(key)}: ${reason}`, hint === undefined ? {} : { hint });
  }

  child(key: string): ConfigSection | undefined {
    const value = this.#table[key];
    if (value === undefined) return undefined;
    if (!isTable(value)) throw this.#wrongType(key, 'a table');
    return new ConfigSection(this.#source, [...this.#path, key], value);
  }

  text(key: string): string | undefined {
    const value = this.#table[key];
    if (value === undefined) return undefined;
    if (typeof value !== 'string') throw this.#wrongType(key, 'a string');
    if (value === '') throw this.error(key, `${key} is empty`);
    return value;
  }

  oneOf<T extends string>(key: string, values: readonly T[]): T | undefined {
    const text = this.text(key);
    const value = values.find((known) => known === text);
    if (text !== undefined && value === undefined) {
      throw this.error(key, `${key} must be ${values.join(' or ')}, not '${text}'`);
    }
    return value;
  }

  flag(key: string): boolean | undefined {
    const value = this.#table[key];
    if (value !== undefined && typeof value !== 'boolean') throw this.#wrongType(key, 'true or false');
    return value;
  }

  integer(key: string, from: number, to: number): number | undefined {
    const value = this.#table[key];
    if (value === undefined) return undefined;
    if (typeof value !== 'number' || !Number.isInteger(value)) throw this.#wrongType(key, 'an integer');
    if (value < from || value > to) throw this.error(key, `${key} must be from ${from} to ${to}, not ${value}`);
    return value;
  }

  /** Reads whole seconds from an integer, or from a duration such as "5m". */
  seconds(key: string, from: number, to: number): number | undefined {
    const text = this.#table[key];
    if (typeof text !== 'string') return this.integer(key, from, to);
    const value = parseDuration(text, 'second');
    if (value !== undefined && Number.isInteger(value) && value >= from && value <= to) return value;
    throw this.error(key, `${key} must be ${from} to ${to} whole seconds, such as 30 or "5m", not '${text}'`);
  }

  /** Reads a number or a list of numbers; `false` gives an empty list. `parse` reads a string among them. */
  numbers(key: string, parse: (text: string) => readonly number[]): readonly number[] | undefined {
    const value = this.#table[key];
    if (value === undefined) return undefined;
    const items: readonly unknown[] = value === false ? [] : Array.isArray(value) ? value : [value];
    const numbers = items.flatMap<unknown>((item) => (typeof item === 'string' ? parse(item) : [item]));
    const isNumber = (item: unknown): item is number => typeof item === 'number' && item >= 0;
    if (!numbers.every(isNumber)) throw this.#wrongType(key, 'one or two non-negative numbers, or false');
    return numbers;
  }

  texts(key: string): readonly string[] | undefined {
    const value = this.#table[key];
    if (value === undefined) return undefined;
    if (!Array.isArray(value) || !value.every((item): item is string => typeof item === 'string' && item !== '')) {
      throw this.#wrongType(key, 'a list of strings');
    }
    return value;
  }

  /** A program and its arguments. */
  argv(key: string): readonly string[] | undefined {
    const value = this.texts(key);
    if (value?.length === 0) throw this.error(key, `${key} is empty`);
    return value;
  }

  /** Relative to the config file; `~` is the home directory. */
  path(key: string): string | undefined {
    const value = this.text(key);
    return value === undefined ? undefined : this.#absolute(value);
  }

  /** One path or several. */
  paths(key: string): readonly string[] | undefined {
    const list = typeof this.#table[key] === 'string' ? [this.text(key) ?? ''] : this.texts(key);
    return list?.map((item) => this.#absolute(item));
  }

  #absolute(path: string): string {
    return isWindowsNull(path) ? nullDevice : resolve(dirname(this.#source.file), expandHome(path));
  }

  #line(key: string): number {
    return this.#source.line([...this.#path, key]);
  }

  #wrongType(key: string, expected: string): ConfigError {
    return this.error(key, `${key} must be ${expected}, not ${typeName(this.#table[key])}`);
  }
}

function typeName(value: unknown): string {
  if (Array.isArray(value)) return 'a list';
  if (value instanceof Date) return 'a date';
  const names: Readonly<Record<string, string>> = {
    string: 'a string',
    number: 'a number',
    boolean: 'true or false',
    object: 'a table',
  };
  return names[typeof value] ?? typeof value;
}

export const usernameKeys = ['username', 'username_command'] as const;
export const passwordKeys = ['password', 'password_env', 'password_file', 'password_command'] as const;
export const tokenKeys = ['token_env', 'token_file', 'token_command', 'oauth'] as const;
const secretKeys = ['client_secret_env', 'client_secret_file', 'client_secret_command'] as const;

/** Returns the section's user name or its command, and the key that sets it. */
export function readUsernameSource(section: ConfigSection): [UsernameSource, string] | [] {
  const key = findExclusiveKey(section, usernameKeys);
  if (key === 'username') return [section.text(key) ?? '', key];
  return key === undefined ? [] : [{ from: 'command', argv: section.argv(key) ?? [] }, key];
}

/** Returns the section's password source and the key that sets it. */
export function readPasswordSource(section: ConfigSection): [PasswordSource, string] | [] {
  const key = findExclusiveKey(section, passwordKeys);
  if (key === 'password') return [{ from: 'text', text: section.text(key) ?? '' }, key];
  return key === undefined ? [] : [readSecretSource(section, key), key];
}

/** Returns the section's token source and the key that sets it. */
export function readTokenSource(section: ConfigSection): [TokenSource, string] | [] {
  const key = findExclusiveKey(section, tokenKeys);
  if (key === undefined) return [];
  const client = key === 'oauth' ? section.child(key) : undefined;
  return [
    client === undefined ? readSecretSource(section, key) : { from: 'oauth', client: readOAuthClient(client) },
    key,
  ];
}

function readOAuthClient(section: ConfigSection): OAuthClient {
  section.allow(
    ...['flow', 'issuer', 'token_url', 'device_url', 'client_id', ...secretKeys, 'client_auth'],
    ...['scopes', 'audience', 'ca'],
  );
  const secret = findExclusiveKey(section, secretKeys);
  const flow = section.oneOf('flow', ['client_credentials', 'device_code']);
  const clientId = section.text('client_id');
  const [issuer, tokenUrl, deviceUrl] = ['issuer', 'token_url', 'device_url'].map((key) => readUrl(section, key));
  if (clientId === undefined) throw section.error('client_id', 'client_id is missing');
  const chosen = flow ?? (secret === undefined ? 'device_code' : 'client_credentials');
  if (chosen === 'client_credentials' && secret === undefined) {
    throw section.error('flow', `client_credentials needs one of ${secretKeys.join(', ')}`);
  }
  if (issuer === undefined && (tokenUrl === undefined || (chosen === 'device_code' && deviceUrl === undefined))) {
    const needed = chosen === 'device_code' ? 'token_url and device_url' : 'token_url';
    throw section.error('issuer', `issuer is missing: set it, or set ${needed}`);
  }
  const [audience, ca] = [section.text('audience'), section.path('ca')];
  return {
    flow: chosen,
    clientId,
    clientAuth: section.oneOf('client_auth', ['basic', 'post']) ?? 'basic',
    scopes: section.texts('scopes') ?? [],
    ...(issuer !== undefined && { issuer }),
    ...(tokenUrl !== undefined && { tokenUrl }),
    ...(deviceUrl !== undefined && { deviceUrl }),
    ...(secret !== undefined && { clientSecret: readSecretSource(section, secret) }),
    ...(audience !== undefined && { audience }),
    ...(ca !== undefined && { ca }),
  };
}

function readUrl(section: ConfigSection, key: string): string | undefined {
  const text = section.text(key);
  const url = text !== undefined && URL.canParse(text) ? new URL(text) : undefined;
  if (text === undefined) return undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol) || url.username !== '' || url.hash !== '') {
    throw section.error(key, `${key} must be a URL such as https://sso.example.com/realms/mq`);
  }
  return text;
}

function findExclusiveKey<K extends string>(section: ConfigSection, keys: readonly K[]): K | undefined {
  const [key, second] = keys.filter((name) => section.keys.includes(name));
  if (second !== undefined) throw section.error(second, `${key} and ${second} cannot be combined`);
  return key;
}

/** Reads a key that ends in `_env`, `_file` or `_command`. */
function readSecretSource(section: ConfigSection, key: string): SecretSource {
  if (key.endsWith('_env')) return { from: 'environment', variable: section.text(key) ?? '' };
  if (key.endsWith('_file')) return { from: 'file', file: section.path(key) ?? '' };
  return { from: 'command', argv: section.argv(key) ?? [] };
}
