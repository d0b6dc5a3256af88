import { onAbort } from '../../async/on-abort.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { openCluster } from '../../cluster/open.ts';
import { isLocalhost, type LocalMachine, splitUrl, thisMachine } from '../../config/addresses.ts';
import { emptyConfig, readConfig } from '../../config/config-file.ts';
import { type Environment, environmentLayer, readVariable, type SettingsFlags } from '../../config/flags-and-env.ts';
import { findLocalBroker } from '../../config/local-broker.ts';
import { resolveSettings, type Settings } from '../../config/settings.ts';
import { type ReportGap, UsageError } from '../../errors.ts';
import type { AdviceRoute } from '../../text/advice.ts';
import type { CommandClass } from '../declaration/command.ts';
import type { Trial } from '../declaration/context.ts';
import { namedNodes, onManyNodes } from '../declaration/many-nodes.ts';
import type { GlobalFlags } from '../flags/global.ts';
import type { ParsedInput } from '../parsing/parse.ts';
import type { CliProcess } from '../process/process.ts';
import { invokedTool } from '../process/program.ts';
import type { Terminal } from '../process/terminal.ts';
import { isSearch, onlyReads } from './interruption.ts';
import { createRetry } from './retry.ts';
import { watchRules } from './watch-rules.ts';

/** Resolves the settings and creates their cluster without connecting. Throws ConfigError, UsageError or DataError. */
export async function connect(
  command: CommandClass,
  name: string,
  input: ParsedInput,
  proc: CliProcess,
  terminal: Terminal,
  reportGap: ReportGap,
  withoutSettings = false,
): Promise<{ readonly settings: Settings; readonly cluster: Cluster }> {
  const flags: Omit<SettingsFlags, 'nodes'> = withoutSettings ? {} : input.flags;
  const env = withoutSettings ? {} : proc.env;
  const config = withoutSettings ? emptyConfig : await readConfig(flags, env);
  const machine =
    proc.machine ?? (await (withoutSettings ? thisMachine(false) : describeMachine(flags.longnames, env)));
  const settings = resolveSettings({
    // A node tool would list the shards one by one.
    flags: {
      ...flags,
      nodes: namedNodes(command, input.flags),
      ...(isBeyondNodeTool(command, input) && { 'api-only': true }),
    },
    env,
    config,
    machine,
    ...(command.timeout === undefined ? {} : { commandTimeout: command.timeout }),
  });
  requireNode(command, name, input, settings);
  const retry = createRetry({ command, name, input, proc, terminal });
  for (const warning of settings.warnings) terminal.note(warning);
  // Read the password first: the command may need the next line of stdin.
  const firstLine = flags['password-stdin'] ? terminal.nextLine() : undefined;
  const context = {
    env: proc.env,
    signal:
      (command.stopsGracefully && !onlyReads({ command, input })) || isSearch({ command, input })
        ? delayAbort(proc.signal, 30_000)
        : proc.signal,
    warn: (line: string) => terminal.note(line),
    watch: watchRules(command, input, settings, terminal.interactive, reportGap),
    readFirstLine: async () => (await firstLine) ?? '',
    ...(terminal.interactive ? { askSecret: (prompt: string) => terminal.readSecret(prompt) } : {}),
    ...(input.flags.debug ? { debug: (line: string) => terminal.note(line) } : {}),
  };
  const { detour } = settings;
  const route =
    detour === undefined || command.needs.via === 'local'
      ? { settings, context }
      : await (await import('../../cluster/named-cluster.ts')).guardNamedCluster(
          settings,
          detour,
          context,
          onlyReads({ command, input }),
        );
  // Without the variables, the settings may have more nodes to choose from.
  requireNode(command, name, input, route.settings);
  return { settings: route.settings, cluster: openCluster(route.settings, route.context, retry) };
}

async function describeMachine(longnames: boolean | undefined, env: Environment): Promise<LocalMachine> {
  const broker = findLocalBroker(env);
  const machine = await thisMachine(
    longnames ?? (readVariable(env, 'RABBITMQ_USE_LONGNAME') === 'true' || broker.longnames),
  );
  return { ...machine, broker, actsAsTool: invokedTool() !== undefined };
}

/** Like `connect`, for another configured cluster or a node's cluster. Ignores the address and login from the command line. */
export async function connectOtherCluster(
  command: CommandClass,
  name: string,
  input: ParsedInput,
  proc: CliProcess,
  terminal: Terminal,
  reportGap: ReportGap,
  selection: { readonly cluster: string | undefined; readonly node: string | undefined },
): Promise<Cluster> {
  const login = {
    username: undefined,
    'password-file': undefined,
    'password-stdin': false,
    'token-file': undefined,
    cert: undefined,
    key: undefined,
  };
  const flags = { ...input.flags, url: undefined, ssh: undefined, ...login, ...selection };
  return (await connect(command, name, { ...input, flags }, proc, terminal, reportGap)).cluster;
}

/** Opens an entry that is not saved yet, without the options and variables that a later command might lack. */
export async function connectTrial(
  {
    input: { flags },
    proc,
    terminal,
  }: { readonly input: ParsedInput; readonly proc: CliProcess; readonly terminal: Terminal },
  { config, cluster, secrets, sshMayPrompt }: Trial,
): Promise<Cluster> {
  const env = Object.fromEntries(Object.entries(proc.env).filter(([name]) => !name.startsWith('RABBITCTL_')));
  const acceptsKeys = flags['accept-new-host-keys'] ?? environmentLayer(proc.env).ssh.acceptNewHostKeys?.value;
  const settings = resolveSettings({
    flags: { cluster, timeout: flags.timeout, 'accept-new-host-keys': acceptsKeys },
    env,
    config,
    machine: proc.machine ?? (await describeMachine(flags.longnames, env)),
    commandTimeout: 20,
  });
  return openCluster(settings, {
    env: { ...proc.env, ...secrets },
    signal: proc.signal,
    warn: (line) => terminal.note(line),
    ...(sshMayPrompt && terminal.interactive && { askSecret: (prompt: string) => terminal.readSecret(prompt) }),
    ...(flags.debug && { debug: (line: string) => terminal.note(line) }),
  });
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
function requireNode(command: CommandClass, name: string, { args, flags }: ParsedInput, settings: Settings): void {
  if (!requiresNodeName(command) || onManyNodes(command, flags) || !leavesNodeOpen(settings)) return;
  if (command.choosesNode !== undefined && !flags[command.choosesNode.unless] && invokedTool() === undefined) return;
  const named = command.choosesNode === undefined ? [] : Object.values(args);
  const names = settings.nodes.flatMap((node) => node.name.value ?? []).filter((node) => !named.includes(node));
  throw new UsageError(`${name} acts on one node, but no node was specified`, {
    hint: names.length === 0 ? 'Select one with -n.' : `Select one with -n: ${names.join(', ')}.`,
  });
}

/** True if the settings select a cluster, but none of its nodes. */
export function leavesNodeOpen({ nodeGiven, nodes }: Settings): boolean {
  if (nodeGiven) return false;
  const { host } = nodes[0].ssh;
  const machineNamed = ['flag --ssh', 'environment RABBITCTL_SSH'].includes(host.origin);
  return nodes.filter(({ name }) => name.value !== undefined).length > 1 || (host.value !== undefined && !machineNamed);
}

/**
 * Extracts the options that selected the cluster, for suggested commands. Omits passwords (a terminal prompts for them)
 * and environment settings (the next command inherits them).
 */
export function adviceRoute(flags: GlobalFlags, settings: Settings): AdviceRoute {
  const address = flags.url === undefined ? undefined : splitUrl(flags.url, (why) => new UsageError(why));
  const username = flags.username ?? address?.username;
  const { username: user, password, token } = settings.nodes[0].api;
  return {
    namesRootVhost: settings.hasDefaultVhosts,
    secretVariable: /^environment (\w+)$/.exec((token.value === undefined ? password : token).origin)?.[1],
    userFrom: user.value === undefined ? undefined : user.origin,
    cluster: [
      ...toArgv({ '--config': flags.config, '-C': flags.cluster, '--ca': flags.ca }),
      ...(flags.tunnel === true ? ['--tunnel'] : []),
      ...(flags.longnames === true ? ['-l'] : []),
    ],
    login: toArgv({
      '--username': username,
      '--password-file': flags['password-file'],
      '--token-file': flags['token-file'],
      '--cert': flags.cert,
      '--key': flags.key,
    }),
    node: toArgv({
      '-n': flags.node,
      '--url': address?.url,
      '--ssh': flags.ssh,
      '--server-name': flags['server-name'],
    }),
    // `-n rabbit@mq1` finds the entry that lists mq1. Another member need not be listed there.
    otherNode: toArgv({
      '-C': flags.node !== undefined && flags.cluster === undefined ? settings.entry : undefined,
      '--url': address && urlForOtherNodes(address.url),
    }),
  };
}

const toArgv = (options: Readonly<Record<string, string | undefined>>): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [name, value]));

/** Returns the URL for other nodes: their own host with the same port. A loopback URL stays unchanged. */
function urlForOtherNodes(url: string): string {
  const { hostname } = new URL(url.replace('{host}', 'localhost'));
  return isLocalhost(hostname) ? url : url.replace(hostname, '{host}');
}

function isBeyondNodeTool({ ownColumns = [] }: CommandClass, { args, flags, hasHttpColumns }: ParsedInput): boolean {
  const columns: unknown[] = hasHttpColumns ? [] : [args.columns].flat();
  const isGrouped = flags['group-shards'] === true || flags['group-clients'] === true;
  return isGrouped || ownColumns.some((column) => columns.includes(column));
}
