import { isWindows } from '../system/platform.ts';
import { quoteForPowerShell, windowsLine, windowsOption } from '../system/windows-words.ts';
import { quoteWords } from './quote.ts';

/**
 * The options that selected the target of this invocation. Every suggested command repeats them, so that it reaches the
 * same cluster from the same shell.
 */
export interface AdviceRoute {
  /** Options that apply to every node of the cluster: `-C prod`, `--config FILE`. */
  readonly cluster: readonly string[];
  /** Login options: `--username ops`. Omitted if the suggested command names another user. */
  readonly login: readonly string[];
  /** The selected node and the options specific to it: `-n rabbit@mq1 --ssh ops@mq1`. */
  readonly node: readonly string[];
  /** Replaces `node` if the suggested command names another node. */
  readonly otherNode: readonly string[];
  /** Where the user name for HTTP was found: `clusters.prod in /home/ann/config.toml:7`. */
  readonly userFrom?: string | undefined;
  /** The variable that has the password or token, if one overrides the config file. */
  readonly secretVariable?: string | undefined;
  /** True if a command without -p may use another virtual host than `/`. */
  readonly namesRootVhost?: boolean | undefined;
}

const emptyRoute: AdviceRoute = { cluster: [], login: [], node: [], otherNode: [] };
let route = emptyRoute;

/** Sets the route for all later advice. Without a route, advice names no cluster. */
export function setAdviceRoute(newRoute: AdviceRoute = emptyRoute): void {
  route = newRoute;
}

/** Until it is disposed, advice that names no node goes through `member` instead of the node of -n. */
export function advisingThrough(member: string | undefined): Disposable {
  const own = route;
  if (member !== undefined && own.node.includes('-n')) route = { ...own, node: [...own.otherNode, '-n', member] };
  return { [Symbol.dispose]: () => setAdviceRoute(own) };
}

let toolNode: string | undefined;

/** Commands that rabbitmqctl has with the same words, and that rabbitctl would send over HTTP. */
const inNodeTool =
  /^(add_user|change_password|set_user_tags|set_permissions|list_(users|user_permissions|vhosts)|update_vhost_metadata|cluster_status)$/;

/** Writes the advice for a node whose HTTP API refuses the login or does not answer. Its own tool needs no login. */
export function throughNodeTool<T>(node: string | undefined, advise: () => T): T {
  toolNode = node;
  try {
    return advise();
  } finally {
    toolNode = undefined;
  }
}

/** Joins texts with line ends, and omits those that are absent. */
export const lines = (...texts: readonly (string | false | undefined)[]): string =>
  texts.filter((text) => text !== undefined && text !== false).join('\n');

/** Returns where the login user is configured, or undefined if none is. */
export const usernameOrigin = (): string | undefined => route.userFrom;

/** Says that a refused password or token came from the environment, if it did. */
export const leftoverSecretHint = (secret: 'password' | 'token'): string | undefined =>
  route.secretVariable &&
  `The ${secret} comes from the variable ${route.secretVariable}, which overrides the config file. If it is meant for another cluster or user, unset it.`;

/** Options by name: `{ node: 'rabbit@mq1', to: '4.0.9', 'take-over': true }`. Undefined and false values are omitted. */
export type AdviceOptions = Readonly<Record<string, string | readonly string[] | boolean | undefined>>;

/**
 * Builds a ready-to-run command line: `commandToType('forget_cluster_node', ['rabbit@mq3'], { node: 'rabbit@mq1' })`
 * returns `rabbitctl -n rabbit@mq1 forget_cluster_node rabbit@mq3`. Write placeholders in capitals: `NAME`.
 * test/surface/advice.test.ts extracts the calls from the sources and parses each line as its command would.
 */
export function commandToType(command: string, words: readonly string[] = [], options: AdviceOptions = {}): string {
  const { node, vhost, ...others } = options;
  if (toolNode !== undefined && inNodeTool.test(command)) {
    const toolWords = ['rabbitmqctl', command, ...argsOf(vhost === '/' ? undefined : vhost, others, words)];
    return commandToType('on-node', toolWords, { node: node ?? toolNode });
  }
  const nodeArgs =
    typeof node !== 'string' || route.node.includes(node) ? route.node : [...route.otherNode, '-n', node];
  // Without -p, this plan covers all virtual hosts.
  const isDefault = vhost === '/' && command !== 'migrate-queues plan' && !route.namesRootVhost;
  return commandHere([
    ...[
      'rabbitctl',
      ...route.cluster,
      ...(options.username === undefined ? route.login : []),
      ...nodeArgs,
      ...command.split(' '),
    ],
    ...argsOf(isDefault ? undefined : vhost, others, words),
  ]);
}

const argsOf = (vhost: AdviceOptions[string], options: AdviceOptions, words: readonly string[]): readonly string[] => [
  ...(typeof vhost === 'string' ? vhostArgs(vhost) : []),
  ...optionArgs(options),
  // A queue may be called --all.
  ...(words.some((word) => word.startsWith('-')) ? ['--'] : []),
  ...words,
];

/** Like `commandToType`, for a cluster of the config file that need not be the one of this invocation. */
export function commandInCluster(cluster: string, ...call: Parameters<typeof commandToType>): string {
  const own = route;
  const config = own.cluster[0] === '--config' ? own.cluster.slice(0, 2) : [];
  if (own.cluster[config.length + 1] !== cluster)
    route = { ...emptyRoute, namesRootVhost: own.namesRootVhost, cluster: [...config, '-C', cluster] };
  try {
    return commandToType(...call);
  } finally {
    route = own;
  }
}

const optionArgs = (options: AdviceOptions): readonly string[] =>
  Object.entries(options).flatMap(([name, value]) => {
    if (value === undefined || value === false) return [];
    if (value === true) return [`--${name}`];
    const option = name.length === 1 ? `-${name}` : `--${name}`;
    return [value].flat().flatMap((one) => (one.startsWith('-') ? [`${option}=${one}`] : [option, one]));
  });

const vhostArgs = (vhost: string): readonly string[] => (vhost.startsWith('-') ? [`--vhost=${vhost}`] : ['-p', vhost]);

/**
 * Formats a command to run on the machine itself, for tasks that rabbitctl has no command for. `machine` is a host name
 * or a node name: `on the machine of rabbit@mq3: systemctl status rabbitmq-server`.
 */
export function commandOnMachine(machine: string, argv: readonly string[]): string {
  const container = containers.get(machine);
  if (container !== undefined) {
    const { engine } = container;
    return `in its ${engine.noun}: ${commandOnEngine(container, [...engine.execWords(container), ...argv])}`;
  }
  return commandLine(argv, `on ${machine.includes('@') ? `the machine of ${machine}` : machine}: `);
}

/** What advice reads of the `Container` in src/ssh/container.ts, which lies above this folder. */
interface Container {
  readonly name: string;
  readonly cli: readonly string[];
  readonly machine: { readonly name: string };
  readonly engine: {
    readonly noun: string;
    readonly scheduler?: string;
    execWords(container: Container): readonly string[];
    remedies(name: string, state: object): { readonly stopped: readonly (readonly [string, (readonly string[])?])[] };
  };
}

const containers = new Map<string, Container | undefined>();

/** Notes whether a node runs in a container, so that all later advice about it fits. */
export const noteContainer = (node: string, container: Container | undefined): void =>
  void containers.set(node, container);

/** For a process that serves several invocations, as a test does. */
export const forgetContainers = (): void => containers.clear();

export const containerOfNode = (node: string): Container | undefined => containers.get(node);

/** For messages that know only an address. */
export const usesContainers = (): boolean => [...containers.values()].some((container) => container !== undefined);

/** Formats a command of a container's engine: `kubectl -n shop describe pod mq-0`. */
export function commandOnEngine({ cli, machine }: Container, words: readonly string[]): string {
  return commandLine([...cli, ...words], machine.name === 'this machine' ? '' : `on ${machine.name}: `);
}

/** Returns `lead` and the command that starts a node. Only its scheduler can start a pod. */
export function startAdvice(node: string, lead: string, container = containers.get(node)): string {
  if (container?.engine.scheduler === undefined)
    return `${lead}${lead.trim() === '' ? '' : ': '}${commandToType('start-node', [node])}`;
  const [instead, words = []] = container.engine.remedies(container.name, {}).stopped[0] ?? [];
  return `${lead.trim() === '' ? lead : `${instead}: `}${commandOnEngine(container, words)}`;
}

/**
 * Returns the indented steps that restart a node which has a fault, so that the plan of restart-node would be blocked.
 * stop-node checks the majorities, also in a container, but leaves a pod to its scheduler.
 */
export function restartSteps(node: string): string {
  const container = containers.get(node);
  if (container?.engine.scheduler === undefined)
    return lines(`  ${commandToType('stop-node', [node])}`, `  ${commandToType('start-node', [node])}`);
  return lines(
    `  ${majorityCheck(node)}`,
    `  Only if that check passes, delete its pod: ${commandOnEngine(container, ['delete', 'pod', container.name])}`,
  );
}

/** For a restart that rabbitctl cannot do itself. */
export const majorityCheck = (node: string): string =>
  `First check that the queues keep their majority without the node: ${commandToType('check_if_node_is_quorum_critical', [], { node })}`;

/** Formats a command for sh without naming its place, such as a part of a pipeline. */
export const commandInSh = (argv: readonly string[]): string => toCopy(quoteWords(argv));

/** Formats a command of another program, to run on this machine. */
export const commandHere = (argv: readonly string[]): string => commandLine(argv);

/** Formats an option that the user must add to a command of rabbitctl. */
export const optionToAdd = (option: string, value: string, windows = isWindows): string =>
  windows ? windowsOption(option, value) : quoteWords([option, value]);

/** Formats a command that writes a line to a local file. The two shells of Windows differ in `echo` and `>`. */
export function commandToWrite(file: string, line: string, appends = false, windows = isWindows): string {
  if (!windows) return `${commandHere(['echo', line])} ${appends ? '>>' : '>'} ${quoteWords([file])}`;
  const words = [file, line].map(quoteForPowerShell).join(' ');
  const argv = ['powershell', '-Command', `${appends ? 'Add' : 'Set'}-Content -LiteralPath ${words}`];
  return commandLine(argv, '', true);
}

/** Builds a command line for the cluster of another config file, without the options of this invocation. */
export const commandForConfig = (config: string, command: string): string =>
  commandHere(['rabbitctl', '--config', config, command]);

/** Returns two indented lines that give every node a setting. Its own file in conf.d overrides rabbitmq.conf. Containers get their files from outside. */
export function settingCommands(key: string, value: string): string {
  if (usesContainers()) return `  ${key} = ${value}`;
  const file = settingFileName(key);
  return `  ${commandToWrite(file, `${key} = ${value}`)}\n  ${commandToType('rolling-restart', [], { put: file })}`;
}

export const settingFileName = (key: string): string => `90-${key.split('.').at(-1)}.conf`;

export const migrationAdvice = (): string =>
  `To convert existing queues to quorum queues: ${commandToType('migrate-queues plan')}`;

/** Of each command, the start that neither quoting nor the hiding of secrets changes. */
const written = new Set<string>();

/** The one place that quotes an advised command. A `place` such as `on mq1: ` means that sh reads it there. */
export function commandLine(argv: readonly string[], place = '', windows = isWindows): string {
  if (windows && place === '') {
    const line = windowsLine(argv);
    written.add(line.split(' ', 2).join(' '));
    return line;
  }
  // A name may hold a NUL byte, which no shell can pass on. That must not fail the check that gives the advice.
  const words = argv.map((word) => word.replaceAll('\0', '␀'));
  written.add(`${place}${quoteWords(words.slice(0, 2))}`);
  // A line end in a name must not start a line that looks like more advice. It always stands inside single quotes.
  return `${place}${quoteWords(words).replaceAll('\n', () => String.raw`'$'\n''`)}`;
}

/** Marks other text that a message offers for copying, such as a line of sudoers. */
export function toCopy(text: string): string {
  written.add(text);
  return text;
}

/** Returns where the first advised command begins in a line of this process's messages, or -1. */
export function commandStartIn(line: string): number {
  const starts = [...written].map((start) => line.indexOf(start)).filter((at) => at >= 0);
  return starts.length === 0 ? -1 : Math.min(...starts);
}

/** Has no connection options, because those may be what is wrong. */
export const connectHelp = 'rabbitctl help connect';
