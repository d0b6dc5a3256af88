import type { Cluster } from '../cluster/cluster.js';
import { openCluster } from '../cluster/open.js';
import { emptyConfig } from '../config/config.js';
import { readConfig } from '../config/config-file.js';
import { thisMachine } from '../config/machine.js';
import type { SettingsFlags } from '../config/outer-layers.js';
import { resolveSettings, type Settings } from '../config/settings.js';
import { UsageError } from '../errors.js';
import { onAbort } from '../on-abort.js';
import type { CommandClass } from './base-command.js';
import { namedNodes, onManyNodes } from './many-nodes.js';
import type { CliProcess } from './outside.js';
import type { ParsedInput } from './parse.js';
import type { Terminal } from './terminal.js';

/** Resolves the settings and creates their cluster without connecting. Throws ConfigError, UsageError or DataError. */
export async function connect(
  command: CommandClass,
  name: string,
  input: ParsedInput,
  proc: CliProcess,
  terminal: Terminal,
  withoutSettings = false,
): Promise<{ readonly settings: Settings; readonly cluster: Cluster }> {
  const flags: Omit<SettingsFlags, 'nodes'> = withoutSettings ? {} : input.flags;
  const env = withoutSettings ? {} : proc.env;
  const config = withoutSettings ? emptyConfig : await readConfig(flags, env);
  const machine = proc.machine ?? (await thisMachine(flags.longnames ?? env.RABBITMQ_USE_LONGNAME === 'true'));
  const settings = resolveSettings({
    flags: { ...flags, nodes: namedNodes(command, input.flags) },
    env,
    config,
    machine,
    ...(command.timeout === undefined ? {} : { commandTimeout: command.timeout }),
  });
  requireNode(command, name, input, settings);
  for (const warning of settings.warnings) terminal.note(warning);
  // Read the password first: the command may need the next line of stdin.
  const firstLine = flags['password-stdin'] ? terminal.nextLine() : undefined;
  const cluster = openCluster(settings, {
    env: proc.env,
    signal: command.stopsGracefully === true ? delayAbort(proc.signal, 30_000) : proc.signal,
    warn: (line) => terminal.note(line),
    readFirstLine: async () => (await firstLine) ?? '',
    ...(terminal.interactive ? { askSecret: (prompt: string) => terminal.readSecret(prompt) } : {}),
    ...(input.flags.debug ? { debug: (line: string) => terminal.note(line) } : {}),
  });
  return { settings, cluster };
}

/** Like `connect`, for another configured cluster or a node's cluster. Ignores the address and login from the command line. */
export async function connectOtherCluster(
  command: CommandClass,
  name: string,
  input: ParsedInput,
  proc: CliProcess,
  terminal: Terminal,
  selection: { readonly cluster: string | undefined; readonly node: string | undefined },
): Promise<Cluster> {
  const login = {
    ...{ username: undefined, 'password-file': undefined, 'password-stdin': false },
    ...{ 'token-file': undefined, cert: undefined, key: undefined },
  };
  const flags = { ...input.flags, url: undefined, ssh: undefined, ...login, ...selection };
  return (await connect(command, name, { ...input, flags }, proc, terminal)).cluster;
}

/** Returns a signal that aborts `ms` after `signal`. A second Ctrl-C still ends the process. */
function delayAbort(signal: AbortSignal, ms: number): AbortSignal {
  const controller = new AbortController();
  onAbort(signal, () => setTimeout(() => controller.abort(), ms).unref());
  return controller.signal;
}

/** True if the user must name a node. Read-only commands default to the first one. */
export const requiresNodeName = ({ target, allNodes, tool, modifiesNode }: CommandClass): boolean =>
  target === 'node' && !(allNodes === true && tool !== undefined && modifiesNode !== true);

/**
 * Requires a node name for commands that modify a node, unless it is local or selected with --ssh. A cluster may have
 * more members than the config file lists, and a load balancer's address can be any of them. Read-only commands use the
 * first node, or all with --all-nodes.
 */
function requireNode(command: CommandClass, name: string, { flags }: ParsedInput, settings: Settings): void {
  if (!requiresNodeName(command) || onManyNodes(command, flags) || settings.nodeGiven) return;
  const names = settings.nodes.flatMap((node) => node.name.value ?? []);
  const { host } = settings.nodes[0].ssh;
  const machineNamed = ['flag --ssh', 'environment RABBITCTL_SSH'].includes(host.origin);
  if (names.length < 2 && (host.value === undefined || machineNamed)) return;
  throw new UsageError(`${name} acts on one node, but no node was specified`, {
    hint: names.length === 0 ? 'Select one with -n.' : `Select one with -n: ${names.join(', ')}.`,
  });
}
