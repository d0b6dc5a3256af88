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
  run: optional(text('with history: one run')),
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
    if (value < least) throw new UsageError(`--${name} is at least ${least}, not ${word}`);
    return value;
  });

/** A program and its arguments: a JSON array of strings, or space-separated with ' or " quoting. No shell is used. */
const argv = (description: string): OptionFlag<readonly string[] | undefined> => parsedOption(description, wordsOf);

/** Options of both rolling operations, in help order: most used first. */
export const rollingFlags = {
  nodes: ours(names('only these, separated by commas')),
  canary: ours(whole('stop and ask after so many nodes', 1)),
  soak: ours(whole('seconds to watch each node before the next', 0)),
  'backup-dir': ours(option('keep the definitions there; with --cold-backup more')),
  'cold-backup': ours(flag("keep each stopped node's data directory as well")),
  'hook-before': ours(argv('program to run before each node; NODE and CLUSTER are set, any code but 0 pauses')),
  'hook-after': ours(argv('the same after each node')),
  'hook-on': ours(oneOf('where hooks run', ['local', 'node'], 'local')),
  'sync-mirrors': ours(flag('up to 3.13: synchronise mirrors that nobody fills; their queues stand still meanwhile')),
  'detailed-exit-codes': ours(flag('2 when there was nothing to do')),
  'take-over': ours(flag("with resume and abort: another machine's run, whose owner is gone")),
  'state-timeout': ours(stateTimeouts()),
  'stop-command': ours(argv('stops {node}, where rabbitctl cannot: a container, for example')),
  'start-command': ours(argv('starts {node}')),
  'version-command': ours(argv('prints the version that is installed')),
  'commands-on': ours(oneOf('where these run', ['node', 'local'], 'node')),
  'allow-unavailable-queues': ours(flag('go on although queues with one or two replicas are unavailable for a while')),
  'allow-unsupported-erlang': ours(flag('go on although RabbitMQ does not support that Erlang')),
  'allow-low-capacity': ours(flag('go on although the other nodes may be too small for the load')),
  'allow-small-disk': ours(flag('go on although the disk is said to be too small')),
  'allow-node-cleanup': ours(flag('go on although peer discovery may remove a stopped node')),
  'allow-unreached-node': ours(flag('with abort: leave a node as it is whose machine does not answer')),
  'allow-missing-queues': ours(flag('in the end, accept that queues are gone that were there before')),
} as const;

/** Options specific to `rolling-upgrade`. */
export const upgradeFlags = {
  to: ours(option("RabbitMQ version, or the package's exact version")),
  packages: ours(oneOf('package manager', ['auto', 'apt', 'dnf', 'command'], 'auto')),
  'install-command': ours(argv('with --packages command: installs {version} on {host}')),
  'stage-command': ours(argv('downloads what it needs')),
  hold: ours(flag('leave the package held in the end')),
  'parallel-stage': ours(withDefault(whole('how many hosts download at a time', 1), 5)),
  'feature-flags': ours(oneOf('what to do with flags that are off in the end', ['ask', 'enable', 'leave'], 'ask')),
  khepri: ours(flag('turn khepri_db on as well: nothing undoes that')),
  'allow-unsupported-path': ours(flag('go on although RabbitMQ does not support this hop')),
  'allow-flags-off': ours(flag('go on although feature flags are off that the target wants on')),
  'allow-config-blockers': ours(flag('go on although settings or plugins are known to stop the target')),
  'allow-deprecated-features': ours(flag('go on although features are in use that the target denies')),
  'allow-no-way-back': ours(flag('go on although the data of nodes cannot be kept for a way back')),
  'allow-ram-nodes': ours(flag('go on although the cluster has RAM nodes')),
} as const;

function subForm(): Arg<SubForm> {
  return argument(
    subForms.join(', '),
    (word) => {
      const found = subForms.find((form) => form === word);
      if (found !== undefined) return found;
      throw new UsageError(`there is no ${word} here`, { hint: `There are ${subForms.join(', ')}.` });
    },
    subForms,
  );
}

/** Parses `install=900,await-boot=1800`. The operation validates the state names. */
function stateTimeouts(): OptionFlag<Readonly<Record<string, number>>> {
  return withDefault(
    parsedOption('seconds by state: install=900,await-boot=1800', (word, name) =>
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
      hint: 'A program and its arguments: \'/opt/check node\' or \'["/opt/check","node"]\'.',
    });
  if (text.trimStart().startsWith('[')) {
    let parsed: unknown;
    try {
      parsed = JSON.parse(text);
    } catch {
      throw wrong('this is not a JSON array');
    }
    if (Array.isArray(parsed) && parsed.length > 0 && parsed.every((word) => typeof word === 'string'))
      return parsed as string[];
    throw wrong('this is not an array of words');
  }
  const one = /(?:[^\s'"]+|'[^']*'|"[^"]*")+/g;
  if (text.replaceAll(one, '').trim() !== '') throw wrong('a quote is not closed');
  const words = [...text.matchAll(one)].map(([word]) => word.replaceAll(/'([^']*)'|"([^"]*)"/g, '$1$2'));
  if (words.length === 0) throw wrong('there is no program');
  return words;
}
