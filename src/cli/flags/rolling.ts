import { UsageError } from '../../errors.js';
import { likelyMeaning, parseDuration, plainVersion } from '../../quantities.js';
import {
  type Arg,
  accumulates,
  argument,
  flag,
  type OptionFlag,
  oneOf,
  option,
  optional,
  parsedOption,
  parseInteger,
  parseWholeDuration,
  rabbitctlOnly,
  suggestValue,
  text,
  versionOption,
  withDefault,
} from './input.js';

/** The subcommands of a rolling operation. */
const operationActions = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type OperationAction = (typeof operationActions)[number];

/** `rolling-upgrade [plan|run|status|resume|abort|history] [RUN]`. */
export const rollingArguments = {
  action: optional(actionArgument()),
  run: optional(text('with history: a run id')),
} as const;

const nameListOption = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, (word): readonly string[] =>
    word
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  );

const integerOption = (description: string, minimum: number, parse = parseInteger): OptionFlag<number | undefined> =>
  parsedOption(description, (word, name) => {
    const value = parse(word, name);
    if (value < minimum) throw new UsageError(`--${name} must be at least ${minimum}, not ${word}`);
    return value;
  });

/** A program and its arguments: a JSON array of strings, or space-separated with ' or " quoting. No shell is used. */
const commandOption = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, parseCommand);

/** Options of both rolling operations, in help order: most used first. */
export const rollingFlags = {
  nodes: rabbitctlOnly(nameListOption('only these nodes, comma-separated')),
  canary: rabbitctlOnly(integerOption('ask for confirmation after this many nodes', 1)),
  soak: rabbitctlOnly(integerOption('seconds to watch each node before the next', 0, parseWholeDuration)),
  'backup-dir': rabbitctlOnly(option('directory for saved definitions and --cold-backup data')),
  'cold-backup': rabbitctlOnly(flag("also back up each stopped node's data directory")),
  'hook-before': rabbitctlOnly(
    commandOption('program to run before each node; NODE and CLUSTER are set, a non-zero exit pauses the run'),
  ),
  'hook-after': rabbitctlOnly(commandOption('like --hook-before, but after each node')),
  'hook-on': rabbitctlOnly(oneOf('where hooks run', ['local', 'node'], 'local')),
  'sync-mirrors': rabbitctlOnly(
    flag('up to 3.13: sync mirrors that do not sync automatically; blocks their queues meanwhile'),
  ),
  'detailed-exit-codes': rabbitctlOnly(flag('exit with 2 if there was nothing to do')),
  'take-over': rabbitctlOnly(flag("with resume or abort: take over another machine's abandoned run")),
  'state-timeout': rabbitctlOnly(accumulates(stateTimeouts())),
  'stop-command': rabbitctlOnly(commandOption('command to stop {node} if rabbitctl cannot, as in a container')),
  'start-command': rabbitctlOnly(commandOption('command to start {node}')),
  'version-command': rabbitctlOnly(commandOption('command to print the installed version')),
  'commands-on': rabbitctlOnly(oneOf('where custom commands run', ['node', 'local'], 'node')),
  'allow-unavailable-queues': rabbitctlOnly(
    flag('continue even if queues with one or two replicas are temporarily unavailable'),
  ),
  'allow-unsupported-erlang': rabbitctlOnly(flag('continue even if RabbitMQ does not support the Erlang version')),
  'allow-low-capacity': rabbitctlOnly(flag('continue even if the other nodes may be too small for the load')),
  'allow-small-disk': rabbitctlOnly(flag('continue even if the disk appears to be too small')),
  'allow-node-cleanup': rabbitctlOnly(flag('continue even if peer discovery may remove a stopped node')),
  'allow-unreached-node': rabbitctlOnly(flag('with abort: skip a node that is unreachable or cannot be checked')),
  'allow-missing-queues': rabbitctlOnly(flag('finish even if queues have disappeared during the run')),
} as const;

/** Options specific to `rolling-restart`. */
export const restartFlags = {
  'if-needed': rabbitctlOnly(flag('skip nodes on which nothing has changed since the broker started')),
  put: rabbitctlOnly(option('local file to roll out: rabbitmq.conf, advanced.config, or NAME.conf for conf.d')),
  'hook-stopped': rabbitctlOnly(
    commandOption("program to run as root on each node's machine while its broker is down; holds RabbitMQ and Erlang"),
  ),
  reboot: rabbitctlOnly(flag("reboot each node's machine while its broker is down")),
  trial: rabbitctlOnly(flag('first boot each node in isolation with its settings on disk; --put does so anyway')),
  'skip-trial': rabbitctlOnly(flag('with --put: skip the trial boot')),
  'allow-failed-trial': rabbitctlOnly(flag('continue even if the trial boot fails')),
} as const;

/** Options specific to `rolling-upgrade`. */
export const upgradeFlags = {
  to: rabbitctlOnly(versionOption("RabbitMQ version, or the package's exact version; omit it to list the versions")),
  erlang: rabbitctlOnly(versionOption('Erlang version, such as 27 or 27.3.4; without --to, upgrade only Erlang')),
  via: rabbitctlOnly(parsedOption('versions on the way to --to, comma-separated; auto chooses them', parseVia)),
  'migrate-queues': rabbitctlOnly(
    flag('before the hop to 4.x, convert mirrored queues; keeps clients out of one virtual host at a time'),
  ),
  'all-at-once': rabbitctlOnly(flag('stop all nodes, upgrade them and start them: one outage, no mixed versions')),
  'drain-queues': rabbitctlOnly(flag('with --all-at-once: first block publishers and wait until the queues are empty')),
  trial: rabbitctlOnly(flag('with plan: also boot the target version in isolation on each node, as a run does')),
  'skip-trial': rabbitctlOnly(flag('run without the trial boot of the target version')),
  packages: rabbitctlOnly(oneOf('package manager', ['auto', 'apt', 'dnf', 'command'], 'auto')),
  'install-command': rabbitctlOnly(commandOption('with --packages command: installs {version} on {host}')),
  'stage-command': rabbitctlOnly(commandOption('command to download the packages in advance')),
  hold: rabbitctlOnly(flag('leave the package on hold afterwards')),
  'parallel-stage': rabbitctlOnly(withDefault(integerOption('how many hosts download at a time', 1), 5)),
  'feature-flags': rabbitctlOnly(
    oneOf('what to do with disabled feature flags afterwards', ['ask', 'enable', 'leave'], 'ask'),
  ),
  khepri: rabbitctlOnly(flag('also enable khepri_db; this cannot be undone')),
  'allow-unsupported-path': rabbitctlOnly(flag('continue even if RabbitMQ does not support this upgrade path')),
  'allow-flags-off': rabbitctlOnly(flag('continue even if the target version needs feature flags that are disabled')),
  'allow-config-blockers': rabbitctlOnly(
    flag('continue even if settings or plugins are known to break the target version'),
  ),
  'allow-deprecated-features': rabbitctlOnly(
    flag('continue even if the target version denies features that are in use'),
  ),
  'allow-failed-trial': rabbitctlOnly(flag('continue even if the trial boot of the target version fails')),
  'allow-no-way-back': rabbitctlOnly(flag('continue even if node data cannot be saved for a rollback')),
  'allow-queued-messages': rabbitctlOnly(flag('with --drain-queues: continue even if messages remain in the queues')),
  'allow-missing-messages': rabbitctlOnly(
    flag('with --migrate-queues: continue even if messages expire, or exceed a length limit, while they move'),
  ),
  'allow-ram-nodes': rabbitctlOnly(flag('continue even if the cluster has RAM nodes')),
} as const;

function parseVia(word: string, name: string): 'auto' | readonly string[] {
  if (word === 'auto') return word;
  const versions = word.split(',').map((version) => plainVersion(version.trim()));
  if (versions.every((version) => /^(\d+:)?\d+\.\d+\.\d/.test(version))) return versions;
  throw new UsageError(`--${name} takes auto, or full versions such as 3.13.7,4.2.5, not "${word}"`);
}

function actionArgument(): Arg<OperationAction> {
  return argument(
    operationActions.join(', '),
    (word) => {
      const found = operationActions.find((action) => action === word);
      if (found !== undefined) return found;
      throw new UsageError(`unknown action ${word}`, { hint: `Available actions: ${operationActions.join(', ')}.` });
    },
    operationActions,
  );
}

/** Parses `install=900,await-boot=30m`. The operation validates the state names. */
function stateTimeouts(): OptionFlag<Readonly<Record<string, number>>> {
  return withDefault(
    parsedOption('timeouts in seconds per state: install=900,await-boot=1800', (word, name) =>
      Object.fromEntries(
        word.split(',').map((pair) => {
          const [, state = '', time = ''] = /^([^=]*)=(.*)$/.exec(pair) ?? [];
          const seconds = parseDuration(time, 'second');
          if (seconds !== undefined && Number.isInteger(seconds)) return [state.trim(), seconds];
          const meant = likelyMeaning(time);
          throw new UsageError(
            `--${name} takes STATE=SECONDS, such as install=900 or install=15m, not "${pair}"`,
            Number.isInteger(parseDuration(meant, 'second'))
              ? suggestValue(
                  name,
                  word.replace(pair, () => `${state}=${meant}`),
                )
              : {},
          );
        }),
      ),
    ),
    {},
  );
}

function parseCommand(text: string, name: string): readonly string[] {
  const invalid = (why: string) =>
    new UsageError(`--${name}: ${why}`, {
      hint: 'Specify a program and its arguments: \'/opt/check node\' or \'["/opt/check","node"]\'.',
    });
  if (text.trimStart().startsWith('[')) {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      throw invalid('not a valid JSON array');
    }
    if (Array.isArray(parsed) && parsed.length > 0 && parsed.every((word) => typeof word === 'string'))
      return parsed as string[];
    throw invalid('expected a non-empty array of strings');
  }
  const wordPattern = /(?:[^\s'"]+|'[^']*'|"[^"]*")+/g;
  if (text.replaceAll(wordPattern, '').trim() !== '') throw invalid('a quote is not closed');
  const words = [...text.matchAll(wordPattern)].map(([word]) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  if (words.length === 0) throw invalid('no program specified');
  return words;
}
