import { statSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { homeDirectory } from '../account.js';
import { commandHere } from '../advice.js';
import { ConfigError } from '../errors.js';
import { decodeConfig } from '../text-lines.js';
import { type Environment, readVariable, type SettingsFlags } from './flags-and-env.js';
import { emptyLayer, type Layer } from './layer.js';
import { expandHome, readFileOrPipe, unreadable } from './user-files.js';

/**
 * Reads the config file: --config, RABBITCTL_CONFIG, $XDG_CONFIG_HOME/rabbitctl/config.toml or ~/.config/…. A missing
 * default file gives an empty config; an explicitly named file must exist. Throws ConfigError with file and line.
 */
export async function readConfig(flags: Pick<SettingsFlags, 'config' | 'url'>, env: Environment): Promise<Config> {
  const explicitPath = flags.config ?? readVariable(env, 'RABBITCTL_CONFIG');
  const file = explicitPath === undefined ? defaultConfigFile(env) : resolve(expandHome(explicitPath));
  // A container may run as one user with the HOME of another. Without a URL, the file might select another cluster.
  if (explicitPath === undefined && (flags.url ?? readVariable(env, 'RABBITCTL_URL')) && isInClosedDirectory(file))
    return { ...emptyConfig, warnings: [`${file} is ignored: this user cannot open its directory`] };
  const text = await readText(file, explicitPath !== undefined);
  if (text === undefined) return emptyConfig;
  const { parseConfig } = await import('./config-parser.js');
  const { config, holdsPassword } = await parseConfig(text, file);
  const exposed = holdsPassword && isReadableByOthers(file);
  return exposed
    ? {
        ...config,
        warnings: [`${file} contains a password and other users can read it: ${commandHere(['chmod', '600', file])}`],
      }
    : config;
}

/** Returns the default path of the config file. */
export function defaultConfigFile(env: Environment): string {
  const base = env.XDG_CONFIG_HOME;
  // The XDG specification: a relative path must be ignored.
  return join(base && isAbsolute(base) ? base : join(homeDirectory(env), '.config'), 'rabbitctl', 'config.toml');
}

async function readText(file: string, mustExist: boolean): Promise<string | undefined> {
  const source = { name: `the config file ${file}` };
  try {
    return decodeConfig(await readFileOrPipe(file, source), source, endsInComment);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (!mustExist && (code === 'ENOENT' || code === 'ENOTDIR')) return undefined;
    if (code === 'ENOENT') throw new ConfigError(`${source.name} cannot be read: there is no such file`, { cause });
    throw unreadable(source, cause, mustExist ? undefined : 'To run without a config file, pass --config /dev/null.');
  }
}

/** True if the start of a TOML line has a # outside of strings. */
const endsInComment = (start: string): boolean => /^([^#"']|"([^"\\]|\\.)*"|'[^']*')*#/.test(start.slice(0, 10_000));

function isInClosedDirectory(file: string): boolean {
  try {
    statSync(file);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES';
  }
}

function isReadableByOthers(file: string): boolean {
  return process.platform !== 'win32' && (statSync(file).mode & 0o044) !== 0;
}

/** `[clusters.NAME]` of the config file. */
export interface ClusterEntry {
  readonly name: string;
  /** `clusters.prod in FILE:7`. */
  readonly origin: string;
  /** In the order of the file; empty when the entry names none. */
  readonly nodes: readonly string[];
  readonly layer: Layer;
  /** `[clusters.NAME.node."rabbit@mq3"]`, by the node's name. */
  readonly overrides: ReadonlyMap<string, Layer>;
}

/** The parsed and validated config file; empty if there is no file. */
export interface Config {
  readonly file?: string;
  readonly default?: { readonly value: string; readonly origin: string };
  readonly defaults: Layer;
  readonly clusters: ReadonlyMap<string, ClusterEntry>;
  /** Lines for stderr. */
  readonly warnings: readonly string[];
}

export const emptyConfig: Config = { defaults: emptyLayer, clusters: new Map(), warnings: [] };
