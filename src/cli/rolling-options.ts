import { UsageError } from '../errors.js';
import {
  type Arg,
  argument,
  flag,
  type OptionFlag,
  oneOf,
  option,
  optional,
  ours,
  parsedOption,
  parseInteger,
  text,
  withDefault,
} from './input.js';

/** The subcommands of a rolling operation. */
export const subForms = ['plan', 'run', 'status', 'resume', 'abort', 'history'] as const;
export type SubForm = (typeof subForms)[number];

/** `rolling-upgrade [plan|run|status|resume|abort|history] [RUN]`. */
export const rollingArguments = {
  action: optional(subForm()),
  run: optional(text('with history: a run id')),
} as const;

const names = (description: string): OptionFlag<readonly string[] | undefined> =>
  parsedOption(description, (word): readonly string[] =>
    word
      .split(',')
      .map((name) => name.trim())
      .filter((name) => name !== ''),
  );

const whole = (description: string, least: number): OptionFlag<number | undefined> =>
  parsedOption(description, (word, name) => {
    const value = parseInteger(word, name);
    if (value < least) throw new UsageError(`--${name} must be at least ${least}, not ${word}`);
    return value;
  });

/** A program and its arguments: a JSON array of strings, or space-separated with ' or " quoting. No shell is used. */
const argv = (description: string): OptionFlag<readonly string[] | undefined> => parsedOption(description, wordsOf);

/** Options of both rolling operations, in help order: most used first. */
export const rollingFlags = {
  nodes: ours(names('only these nodes, comma-separated')),
  canary: ours(whole('ask for confirmation after this many nodes', 1)),
  soak: ours(whole('seconds to watch each node before the next', 0)),
  'backup-dir': ours(option('directory for saved definitions and --cold-backup data')),
  'cold-backup': ours(flag("also back up each stopped node's data directory")),
  'hook-before': ours(
    argv('program to run before each node; NODE and CLUSTER are set, a non-zero exit pauses the run'),
  ),
  'hook-after': ours(argv('like --hook-before, but after each node')),
  'hook-on': ours(oneOf('where hooks run', ['local', 'node'], 'local')),
  'sync-mirrors': ours(flag('up to 3.13: sync mirrors that do not sync automatically; blocks their queues meanwhile')),
  'detailed-exit-codes': ours(flag('exit with 2 if there was nothing to do')),
  'take-over': ours(flag("with resume or abort: take over another machine's abandoned run")),
  'state-timeout': ours(stateTimeouts()),
  'stop-command': ours(argv('command to stop {node} if rabbitctl cannot, as in a container')),
  'start-command': ours(argv('command to start {node}')),
  'version-command': ours(argv('command to print the installed version')),
  'commands-on': ours(oneOf('where custom commands run', ['node', 'local'], 'node')),
  'allow-unavailable-queues': ours(
    flag('continue even if queues with one or two replicas are temporarily unavailable'),
  ),
  'allow-unsupported-erlang': ours(flag('continue even if RabbitMQ does not support the Erlang version')),
  'allow-low-capacity': ours(flag('continue even if the other nodes may be too small for the load')),
  'allow-small-disk': ours(flag('continue even if disk space appears too low')),
  'allow-node-cleanup': ours(flag('continue even if peer discovery may remove a stopped node')),
  'allow-unreached-node': ours(flag('with abort: skip a node whose machine is unreachable')),
  'allow-missing-queues': ours(flag('finish even if queues have disappeared during the run')),
} as const;

/** Options specific to `rolling-upgrade`. */
export const upgradeFlags = {
  to: ours(option("RabbitMQ version, or the package's exact version")),
  packages: ours(oneOf('package manager', ['auto', 'apt', 'dnf', 'command'], 'auto')),
  'install-command': ours(argv('with --packages command: installs {version} on {host}')),
  'stage-command': ours(argv('command to download the packages in advance')),
  hold: ours(flag('leave the package on hold afterwards')),
  'parallel-stage': ours(withDefault(whole('how many hosts download at a time', 1), 5)),
  'feature-flags': ours(oneOf('what to do with disabled feature flags afterwards', ['ask', 'enable', 'leave'], 'ask')),
  khepri: ours(flag('also enable khepri_db; this cannot be undone')),
  'allow-unsupported-path': ours(flag('continue even if RabbitMQ does not support this upgrade path')),
  'allow-flags-off': ours(flag('continue even if the target version needs feature flags that are disabled')),
  'allow-config-blockers': ours(flag('continue even if settings or plugins are known to break the target version')),
  'allow-deprecated-features': ours(flag('continue even if the target version denies features that are in use')),
  'allow-no-way-back': ours(flag('continue even if node data cannot be saved for a rollback')),
  'allow-ram-nodes': ours(flag('continue even if the cluster has RAM nodes')),
} as const;

function subForm(): Arg<SubForm> {
  return argument(
    subForms.join(', '),
    (word) => {
      const found = subForms.find((form) => form === word);
      if (found !== undefined) return found;
      throw new UsageError(`unknown action ${word}`, { hint: `Available actions: ${subForms.join(', ')}.` });
    },
    subForms,
  );
}

/** Parses `install=900,await-boot=1800`. The operation validates the state names. */
function stateTimeouts(): OptionFlag<Readonly<Record<string, number>>> {
  return withDefault(
    parsedOption('timeouts in seconds per state: install=900,await-boot=1800', (word, name) =>
      Object.fromEntries(
        word.split(',').map((pair) => {
          const [state = '', seconds = ''] = pair.split('=');
          if (!/^\d+$/.test(seconds)) throw new UsageError(`--${name} takes STATE=SECONDS, not "${pair}"`);
          return [state.trim(), Number(seconds)];
        }),
      ),
    ),
    {},
  );
}

function wordsOf(text: string, name: string): readonly string[] {
  const wrong = (why: string) =>
    new UsageError(`--${name}: ${why}`, {
      hint: 'Specify a program and its arguments: \'/opt/check node\' or \'["/opt/check","node"]\'.',
    });
  if (text.trimStart().startsWith('[')) {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      throw wrong('not a valid JSON array');
    }
    if (Array.isArray(parsed) && parsed.length > 0 && parsed.every((word) => typeof word === 'string'))
      return parsed as string[];
    throw wrong('expected a non-empty array of strings');
  }
  const one = /(?:[^\s'"]+|'[^']*'|"[^"]*")+/g;
  if (text.replaceAll(one, '').trim() !== '') throw wrong('a quote is not closed');
  const words = [...text.matchAll(one)].map(([word]) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  if (words.length === 0) throw wrong('no program specified');
  return words;
}
