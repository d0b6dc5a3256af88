import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { hostname as localHostname } from 'node:os';
import { promisify } from 'node:util';
import { ConfigError, Interrupted } from '../errors.ts';
import { accountHome, accountId, accountName } from '../system/account.ts';
import { localFailure } from '../system/local-failure.ts';
import { isWindows, programFile } from '../system/platform.ts';
import { commandHere } from '../text/advice.ts';
import type { SshSettings } from './host.ts';
import { windowsAgent, windowsKnownHosts, windowsPath, windowsPathStart } from './windows.ts';

/** A host's effective OpenSSH configuration: `ssh -G` merged with the settings, with paths expanded. */
export interface ResolvedHost {
  /** As the user wrote it. */
  readonly alias: string;
  readonly hostname: string;
  readonly port: number;
  readonly user: string;
  /** The value of `~`: the account's home, which is not always $HOME. */
  readonly home: string;
  readonly identityFiles: readonly string[];
  readonly certificateFiles: readonly string[];
  readonly identitiesOnly: boolean;
  /** The agent's socket; undefined to use no agent. */
  readonly identityAgent: string | undefined;
  readonly userKnownHosts: readonly string[];
  readonly globalKnownHosts: readonly string[];
  readonly hashKnownHosts: boolean;
  readonly hostKeyAlias: string | undefined;
  readonly hostKeyAlgorithms: readonly string[] | undefined;
  readonly checkHostIp: boolean;
  /** Whether an unknown key may be added to known_hosts. */
  readonly acceptNew: boolean;
  readonly proxyJump: string | undefined;
  readonly proxyCommand: string | undefined;
  readonly addressFamily: 0 | 4 | 6;
  readonly bindAddress: string | undefined;
  /** ms */
  readonly connectDeadline: number;
  /** Keep-alive interval in ms. */
  readonly aliveInterval: number;
  readonly aliveCount: number;
  /** All options from `ssh -G`, to detect features that need the system's ssh. */
  readonly options: ReadonlyMap<string, readonly string[]>;
}

/**
 * Resolves a host's configuration, using `ssh -G` to parse ~/.ssh/config. Without an ssh binary, uses the settings and
 * OpenSSH's defaults. `signal` aborts it, since a `Match exec` may be slow.
 * @throws ConfigError if ssh cannot read its config, or a name is unsafe in a shell.
 */
export async function resolveHost(settings: SshSettings, signal?: AbortSignal): Promise<ResolvedHost> {
  checkName(settings.host, 'host name');
  if (settings.user !== undefined) checkUser(settings.user);
  return hostOfOptions(settings, await readSshConfig(settings, signal));
}

/** Merges the settings with the options of `ssh -G`. Throws like `resolveHost`. */
export function hostOfOptions(
  settings: SshSettings,
  options: ResolvedHost['options'],
  windows = isWindows,
): ResolvedHost {
  const option = (key: string): string | undefined => unlessNone(options.get(key)?.[0]);
  const paths = (key: string, fallback: readonly string[]): readonly string[] =>
    options
      .get(key)
      ?.flatMap((line) => splitPaths(line, windows))
      .filter((path) => path !== 'none') ?? fallback;
  const hostname = checkName(option('hostname') ?? settings.host, 'host name');
  const port = settings.port ?? Number(option('port') ?? 22);
  const user = settings.user ?? checkUser(option('user') ?? accountName());
  const home = homeOf(options, windows);
  const tokens = { alias: settings.host, hostname, port, user, hostKeyAlias: option('hostkeyalias'), home };
  const expand = (path: string) => expandPath(path, tokens, windows);
  const knownHosts = (files: readonly string[]) => (windows ? windowsKnownHosts(files.map(expand)) : files.map(expand));
  const globalFile = windows ? '__PROGRAMDATA__/ssh/ssh_known_hosts' : '/etc/ssh/ssh_known_hosts';
  const agent = options.get('identityagent')?.[0];
  const identity = settings.identity ?? options.get('identityfile') ?? defaultIdentities;
  const strict = option('stricthostkeychecking') ?? 'ask';
  const jump = settings.jump ?? option('proxyjump');
  const proxyCommand = settings.jump === undefined ? option('proxycommand') : undefined;
  if (windows && proxyCommand !== undefined) checkNamesForCmd(proxyCommand, tokens);
  return {
    alias: settings.host,
    hostname,
    port,
    user,
    home,
    identityFiles: identity.filter((path) => path !== 'none').map(expand),
    certificateFiles: (options.get('certificatefile') ?? []).filter((path) => path !== 'none').map(expand),
    identitiesOnly: option('identitiesonly') === 'yes',
    identityAgent: windows && agent !== 'none' ? windowsAgent(agentSocket(agent, expand)) : agentSocket(agent, expand),
    userKnownHosts: knownHosts(settings.knownHosts ?? paths('userknownhostsfile', ['~/.ssh/known_hosts'])),
    globalKnownHosts: knownHosts(paths('globalknownhostsfile', [globalFile])),
    hashKnownHosts: option('hashknownhosts') === 'yes',
    hostKeyAlias: option('hostkeyalias'),
    hostKeyAlgorithms: option('hostkeyalgorithms')?.split(','),
    checkHostIp: option('checkhostip') === 'yes',
    acceptNew: settings.acceptNewHostKeys === true || ['accept-new', 'off', 'no', 'false'].includes(strict),
    proxyJump: unlessNone(jump),
    proxyCommand,
    addressFamily: option('addressfamily') === 'inet' ? 4 : option('addressfamily') === 'inet6' ? 6 : 0,
    bindAddress: option('bindaddress'),
    connectDeadline: settings.connectDeadline ?? 1000 * (Number(option('connecttimeout') ?? 0) || 15),
    aliveInterval: 1000 * (Number(option('serveraliveinterval') ?? 0) || 15),
    aliveCount: Number(option('serveralivecountmax') ?? 3),
    options,
  };
}

/** Translates the settings into `ssh` options, for `ssh -G` and for the connections of openssh.ts. */
export function sshArguments(settings: SshSettings): string[] {
  return [
    ...(settings.configFile === undefined ? [] : ['-F', settings.configFile]),
    ...(settings.port === undefined ? [] : ['-p', String(settings.port)]),
    ...(settings.user === undefined ? [] : ['-l', settings.user]),
  ];
}

/** The lines of `ssh -G`: lower-case keys, each with its values in order. */
export function parseOptions(text: string): Map<string, string[]> {
  const options = new Map<string, string[]>();
  for (const line of text.split(/\r?\n/)) {
    const [, key, value] = /^(\S+) (.*)$/.exec(line) ?? [];
    if (key === undefined || value === undefined) continue;
    options.set(key.toLowerCase(), [...(options.get(key.toLowerCase()) ?? []), value]);
  }
  return options;
}

const defaultIdentities = ['~/.ssh/id_ed25519', '~/.ssh/id_ecdsa', '~/.ssh/id_rsa'];

async function readSshConfig(settings: SshSettings, signal?: AbortSignal): Promise<Map<string, string[]>> {
  try {
    const argv = ['-G', '-o', 'ControlPath=~', ...sshArguments(settings), '--', settings.host];
    const { stdout } = await promisify(execFile)(programFile('ssh'), argv, {
      maxBuffer: 1 << 22,
      ...(signal && { signal }),
    });
    return parseOptions(stdout);
  } catch (error) {
    const { code, stderr } = error as { code?: unknown; stderr?: string };
    if (code === 'ENOENT') return new Map();
    if (stderr?.includes('No user exists for uid')) return optionsWithoutAccount(settings);
    if (signal?.aborted) throw new Interrupted(`the login to ${settings.host} was aborted`, { cause: error });
    throw (
      localFailure(error) ??
      new ConfigError(`ssh cannot read its configuration for ${settings.host}`, {
        hint: stderr?.trim() || `Try: ${commandHere(['ssh', '-G', settings.host])}`,
        cause: error,
      })
    );
  }
}

/** ssh does not start without a passwd entry. The built-in client does, but must not ignore the user's HostName or ProxyJump. */
function optionsWithoutAccount({ configFile }: SshSettings): Map<string, string[]> {
  const file = configFile ?? `${accountHome()}/.ssh/config`;
  if (file === '/dev/null' || (configFile === undefined && !existsSync(file))) return new Map();
  throw new ConfigError(`ssh cannot read ${file}: user ID ${accountId()} has no entry in /etc/passwd`, {
    hint: `Add an entry. Or set user, identity, known_hosts and config_file = "/dev/null" under ssh in rabbitctl's config file.`,
  });
}

/** `ssh -G` prints file lists without quotes, so a part that does not start like a path continues the previous one. */
function splitPaths(line: string, windows: boolean): string[] {
  const start = windows ? windowsPathStart : '[/~%$]';
  return line.split(new RegExp(`^(?:${start})`).test(line) ? new RegExp(` (?=${start})`) : ' ');
}

/**
 * Like ssh, allows a Windows domain's backslash (`CORP\jdoe`), except at the end, where a shell would escape the next
 * character.
 */
function checkUser(name: string): string {
  return checkName(name, 'user name', name.replace(/\\(?!$)/g, ''));
}

/** Names end up in argv and in the user's ProxyCommand, which a shell reads (CVE-2023-51385). */
function checkName(name: string, what: string, suspect = name): string {
  if (suspect !== '' && !/^-|[\s'"`$\\;&<>|(){}\0]/.test(suspect)) return name;
  throw new ConfigError(`"${name}" is not a valid ${what} for SSH`);
}

/** cmd.exe reads more characters than sh. Without a ProxyCommand they are harmless, as in `fe80::1%12`. */
function checkNamesForCmd(proxyCommand: string, tokens: SshConfigTokens): void {
  const used = (proxyCommand.match(/%./g) ?? []).filter((token) => /[hnrk]/.test(token));
  const name = used.map((token) => expandTokens(token, tokens)).find((value) => /[%^!]/.test(value));
  if (name === undefined) return;
  throw new ConfigError(`"${name}" is not a valid name for a ProxyCommand: cmd.exe would change its %, ^ or !`, {
    hint: 'Use another name, or ProxyJump.',
  });
}

function agentSocket(configured: string | undefined, expand: (path: string) => string): string | undefined {
  if (configured === 'none') return undefined;
  if (configured === undefined || configured === 'SSH_AUTH_SOCK') return process.env.SSH_AUTH_SOCK || undefined;
  if (configured.startsWith('$') && !configured.startsWith('${')) return process.env[configured.slice(1)];
  return expand(configured);
}

const unlessNone = (value: string | undefined) => (value === 'none' || value === '' ? undefined : value);

/** Prefers ssh's own expansion of `~` (see readSshConfig), which also knows accounts from a directory service. */
function homeOf(options: ReadonlyMap<string, readonly string[]>, windows: boolean): string {
  const expanded = options.get('controlpath')?.[0];
  if (expanded?.startsWith('/') || (windows && expanded?.match(/^[a-z]:/i))) return expanded.replace(/\/$/, '');
  return accountHome();
}

/** Values for the tokens of ssh_config. */
export interface SshConfigTokens {
  readonly alias: string;
  readonly hostname: string;
  readonly port: number;
  readonly user: string;
  readonly hostKeyAlias?: string | undefined;
  /** The account's home, which is not always $HOME. */
  readonly home: string;
}

/** Expands `~`, `%` tokens and `${VARIABLE}` in an ssh_config path (ssh_config(5), TOKENS). */
export function expandPath(path: string, tokens: SshConfigTokens, windows = isWindows): string {
  const home = (windows ? /^~($|[/\\])/ : /^~($|\/)/).test(path) ? `${tokens.home}${path.slice(1)}` : path;
  const withVariables = home.replace(/\$\{(\w+)\}/g, (whole, name: string) => process.env[name] ?? whole);
  const expanded = expandTokens(withVariables, tokens);
  return windows ? windowsPath(expanded, process.env) : expanded;
}

/** A line of ssh_config with its `%` tokens replaced. Tokens that OpenSSH does not know stay as they are. */
export function expandTokens(text: string, tokens: SshConfigTokens): string {
  return text.replace(/%(.)/g, (whole, letter: string) => tokenValue(letter, tokens) ?? whole);
}

function tokenValue(
  letter: string,
  { alias, hostname, port, user, hostKeyAlias, home }: SshConfigTokens,
): string | undefined {
  switch (letter) {
    case '%':
      return '%';
    case 'h':
      return hostname;
    case 'n':
      return alias;
    case 'p':
      return String(port);
    case 'r':
      return user;
    case 'k':
      return hostKeyAlias ?? alias;
    case 'd':
      return home;
    case 'u':
      return accountName();
    case 'i':
      return accountId();
    case 'l':
      return localHostname();
    case 'L':
      return localHostname().split('.')[0];
    case 'C':
      return createHash('sha1').update(`${localHostname()}${hostname}${port}${user}`).digest('hex');
    default:
      return undefined;
  }
}
