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
import type { Outside } from './outside.js';
import type { Input } from './parse.js';
import type { Terminal } from './terminal.js';

/** Settings and the cluster they describe; connects to nothing yet. Throws ConfigError, UsageError and DataError. */
export async function connect(
  command: CommandClass,
  name: string,
  input: Input,
  outside: Outside,
  terminal: Terminal,
  withoutSettings = false,
): Promise<{ readonly settings: Settings; readonly cluster: Cluster }> {
  const flags: Omit<SettingsFlags, 'nodes'> = withoutSettings ? {} : input.flags;
  const env = withoutSettings ? {} : outside.env;
  const config = withoutSettings ? emptyConfig : await readConfig(flags, env);
  const machine = outside.machine ?? (await thisMachine(flags.longnames ?? env.RABBITMQ_USE_LONGNAME === 'true'));
  const settings = resolveSettings({
    flags: { ...flags, nodes: namedNodes(command, input.flags) },
    env,
    config,
    machine,
    ...(command.timeout === undefined ? {} : { commandTimeout: command.timeout }),
  });
  requireNode(command, name, input, settings);
  for (const warning of settings.warnings) terminal.note(warning);
  // Before anything else reads stdin: a command may want the next line for itself.
  const firstLine = flags['password-stdin'] ? terminal.nextLine() : undefined;
  const cluster = openCluster(settings, {
    env: outside.env,
    signal: command.stopsInOrder === true ? later(outside.signal, 30_000) : outside.signal,
    warn: (line) => terminal.note(line),
    readFirstLine: async () => (await firstLine) ?? '',
    ...(terminal.interactive ? { askSecret: (prompt: string) => terminal.readSecret(prompt) } : {}),
    ...(input.flags.debug ? { debug: (line: string) => terminal.note(line) } : {}),
  });
  return { settings, cluster };
}

/** The same for another cluster of the config file, or the one of a node: an address or a login that was typed is not for that. */
export async function connectElsewhere(
  command: CommandClass,
  name: string,
  input: Input,
  outside: Outside,
  terminal: Terminal,
  asked: { readonly cluster: string | undefined; readonly node: string | undefined },
): Promise<Cluster> {
  const login = {
    ...{ username: undefined, 'password-file': undefined, 'password-stdin': false },
    ...{ 'token-file': undefined, cert: undefined, key: undefined },
  };
  const flags = { ...input.flags, url: undefined, ssh: undefined, ...login, ...asked };
  return (await connect(command, name, { ...input, flags }, outside, terminal)).cluster;
}

/** Aborted so many ms after the other one. A second Ctrl-C ends the process anyway. */
function later(signal: AbortSignal, ms: number): AbortSignal {
  const controller = new AbortController();
  onAbort(signal, () => setTimeout(() => controller.abort(), ms).unref());
  return controller.signal;
}

/** Whether a node must be named. What only looks takes the first one. */
export const wantsNode = ({ about, allNodes, tool, changes }: CommandClass): boolean =>
  about === 'node' && !(allNodes === true && tool !== undefined && changes !== true);

/**
 * What changes a node must name it, but for the node of this machine or of one named by --ssh: a cluster has more members than a config file lists,
 * and a balancer's address is any of them. What only looks takes the first node, or all with --all-nodes.
 */
function requireNode(command: CommandClass, name: string, { flags }: Input, settings: Settings): void {
  if (!wantsNode(command) || onManyNodes(command, flags) || settings.nodeGiven) return;
  const names = settings.nodes.flatMap((node) => node.name.value ?? []);
  const { host } = settings.nodes[0].ssh;
  const machineNamed = ['flag --ssh', 'environment RABBITCTL_SSH'].includes(host.origin);
  if (names.length < 2 && (host.value === undefined || machineNamed)) return;
  throw new UsageError(`${name} is about one node, and none is named`, {
    hint: names.length === 0 ? 'Say which with -n.' : `Say which with -n: ${names.join(', ')}.`,
  });
}
