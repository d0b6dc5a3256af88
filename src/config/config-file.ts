import { statSync } from 'node:fs';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { ConfigError } from '../errors.js';
import { expandHome } from './at-home.js';
import { type Config, emptyConfig } from './config.js';
import type { Environment, SettingsFlags } from './outer-layers.js';
import { readFileOrPipe } from './read-whole.js';

/**
 * Reads the config file: --config, RABBITCTL_CONFIG, $XDG_CONFIG_HOME/rabbitctl/config.toml or ~/.config/…. A missing
 * default file gives an empty config; an explicitly named file must exist. Throws ConfigError with file and line.
 */
export async function readConfig(flags: Pick<SettingsFlags, 'config'>, env: Environment): Promise<Config> {
  const explicitPath = flags.config ?? (env.RABBITCTL_CONFIG || undefined);
  const file = explicitPath === undefined ? defaultConfigFile(env) : resolve(expandHome(explicitPath));
  const text = await readText(file, explicitPath !== undefined);
  if (text === undefined) return emptyConfig;
  const { parseConfig } = await import('./config-text.js');
  const { config, holdsPassword } = await parseConfig(text, file);
  const exposed = holdsPassword && isReadableByOthers(file);
  return exposed
    ? { ...config, warnings: [`${file} contains a password and other users can read it: chmod 600 ${file}`] }
    : config;
}

/** Returns the default path of the config file. */
export function defaultConfigFile(env: Environment): string {
  const base = env.XDG_CONFIG_HOME;
  // The XDG specification: a relative path is to be ignored.
  return join(base && isAbsolute(base) ? base : join(env.HOME || homedir(), '.config'), 'rabbitctl', 'config.toml');
}

async function readText(file: string, mustExist: boolean): Promise<string | undefined> {
  try {
    return await readFileOrPipe(file);
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException;
    if (!mustExist && (code === 'ENOENT' || code === 'ENOTDIR')) return undefined;
    const reason = code === 'ENOENT' ? 'there is no such file' : code === 'EACCES' ? 'permission denied' : code;
    throw new ConfigError(`the config file ${file} cannot be read: ${reason}`, { cause });
  }
}

function isReadableByOthers(file: string): boolean {
  return process.platform !== 'win32' && (statSync(file).mode & 0o044) !== 0;
}
