import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo } from '../cli/declaration/access.ts';
import {
  duration,
  flag,
  type OptionFlag,
  option,
  parsedOption,
  parsePositiveInteger,
  rabbitctlOnly,
  suggestValue,
  takes,
  type Values,
  vhost,
} from '../cli/flags/input.ts';
import { hasSwitch } from '../cli/parsing/parse.ts';
import {
  defaultText,
  findThresholdProblem,
  parseThreshold,
  type ThresholdName,
  type ThresholdValues,
  thresholdNames,
  thresholdSyntax,
  thresholds,
} from '../config/health-thresholds.ts';
import { CliError, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { likelyMeaning } from '../text/quantities.ts';

/** The options for named queues and repeated checks. */
const monitorFlags = {
  queues: rabbitctlOnly(parsedOption('queues that must exist, separated by commas', parseQueueNames)),
  vhost: {
    ...vhost,
    description: 'virtual host of --queues',
    belongsTo: ['queues'],
    instead: 'To check only some virtual hosts, use --vhosts.',
  },
  'min-consumers': rabbitctlOnly(parsedOption('consumers that each of --queues must have', parsePositiveInteger)),
  every: duration('repeat the checks at this interval, and print one line each time: 30s, 5m', undefined),
  for: duration('with --every: stop after this duration, with the exit code of the worst state', undefined),
  record: rabbitctlOnly(option('with --every: file to which each check is appended, for watch --replay')),
  'on-change': rabbitctlOnly(option('with --every: shell command to run when a problem starts, changes or ends')),
};

type ThresholdFlags = { readonly [Name in ThresholdName]: OptionFlag<ThresholdValues | undefined> };

/** One option for each threshold: `--memory 80`, `--memory 80,95`, `--memory off`. */
const thresholdFlags = Object.fromEntries(
  thresholdNames.map((name) => [name, rabbitctlOnly(takes('LIMITS', thresholdFlag(name)))]),
) as unknown as ThresholdFlags;

export default class Health extends BaseCommand<typeof Health> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Reports problems across the cluster and how to fix them; exit code 0, 1 (warning) or 2 (critical)';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'monitoring',
    lines: [
      `${httpTo('every node', 'monitoring')}; administrator shows more`,
      'SSH to every node, with sudo, for the reason why a node is down, clocks, and checks that old versions lack over HTTP; otherwise these are skipped',
      'for --probe: the AMQP port of every node, and the tag administrator or permissions in a virtual host named rabbitctl-probe',
    ],
  };
  static override takesRetry = true;
  static override onlyReads = { unless: 'probe' };
  static override waits = { with: 'every' };
  static override stopsGracefully = true;
  static override guide = 'docs/monitor.md';
  static override flags = {
    nagios: rabbitctlOnly(flag('print one line in Nagios plugin format')),
    details: rabbitctlOnly(
      flag('also print the remarks that healthy clusters get: what cannot be checked or detected'),
    ),
    skip: rabbitctlOnly(option('checks to skip, separated by commas')),
    vhosts: rabbitctlOnly(
      parsedOption(
        'check the queues, shovels and federation links of only these virtual hosts, separated by commas',
        parseQueueNames,
      ),
    ),
    probe: rabbitctlOnly(
      flag('also send a test message through every node, for each queue type in use, in a temporary virtual host'),
    ),
    'amqp-url': rabbitctlOnly(option('with --probe: try only this address, amqp://HOST:PORT or amqps://HOST:PORT')),
    ...monitorFlags,
    ...thresholdFlags,
  };
  // Per request: a hanging node is reported as a finding rather than waited for.
  static override timeout = 10;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod health',
    'rabbitctl -C prod health --queue-length 10000,100000 --skip clock,quorum',
    'rabbitctl -C prod health -q',
    'rabbitctl -C prod health --nagios',
    'rabbitctl -C prod health --probe',
    'rabbitctl -C prod health --every 30s --queues orders,audit --min-consumers 1 --record health.ndjson',
    'rabbitctl -C prod health --every 30s --for 1h --on-change ./alert.sh',
  ];

  override validate(): void {
    checkMonitorFlags(this.flags);
    if (this.flags.details && (this.flags.nagios || this.flags.every !== undefined))
      throw new UsageError('--details belongs to the full report, which --nagios and --every do not print');
    const { probe, every, 'amqp-url': url } = this.flags;
    if (url !== undefined && !probe) throw new UsageError('--amqp-url requires --probe');
    if (probe && every !== undefined)
      throw new UsageError('--probe cannot be combined with --every: each probe creates and deletes queues');
  }

  override async failureOnStdout(error: unknown) {
    const flags = this.flags as typeof this.flags | undefined;
    if (!(error instanceof CliError) || !(flags?.nagios ?? hasSwitch(Health, this.argv, 'nagios'))) return undefined;
    const { unknownLine } = await import('../health/report-text.ts');
    return { line: unknownLine(error.message, flags?.cluster), exitCode: 3 };
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../health/run-health.ts')).runHealth(this.context);
  }
}

function thresholdFlag(name: ThresholdName): OptionFlag<ThresholdValues | undefined> {
  const { description, worse } = thresholds[name];
  return parsedOption(
    `${description}: warning ${worse === 'more' ? 'above' : 'below'} this value, critical at an optional second; or off; default ${defaultText(name)}`,
    (word) => {
      const value = parseThreshold(name, word);
      const problem = value ? findThresholdProblem(name, value) : `--${name} ${thresholdSyntax(name, word)}`;
      if (problem === undefined) return value;
      // `95,80` is two values in the wrong order, but `2,500` is more likely one.
      const isSwapped = value?.length === 2 && !/^\d\d?,\d{3}$/.test(word);
      const meant = isSwapped ? word.split(',').toReversed().join(',') : likelyMeaning(word);
      const values = parseThreshold(name, meant);
      const isValid = values?.length === (isSwapped ? 2 : 1);
      throw new UsageError(problem, isValid ? suggestValue(name, meant) : {});
    },
  );
}

/** Splits at commas. `\,` is a comma in a name, and `\\` a backslash. Throws UsageError. */
export function parseQueueNames(word: string, option = 'queues'): readonly string[] {
  const names = [''];
  for (const [token, escaped] of word.matchAll(/\\([\\,])|./gs)) {
    if (token === ',') names.push('');
    else names[names.length - 1] += escaped ?? token;
  }
  if (names.some((name) => name === '' || Buffer.byteLength(name) > 255))
    throw new UsageError(`--${option} takes names of 1 to 255 bytes, separated by commas`);
  return [...new Set(names)];
}

/** Throws UsageError for options that conflict or would have no effect. */
function checkMonitorFlags(
  flags: Values<typeof monitorFlags> & { readonly nagios: boolean; readonly retry: number | undefined },
): void {
  const { every } = flags;
  if (flags['min-consumers'] !== undefined && flags.queues === undefined)
    throw new UsageError('--min-consumers requires --queues');
  for (const name of ['for', 'record', 'on-change'] as const) {
    if (flags[name] !== undefined && every === undefined) throw new UsageError(`--${name} requires --every`);
    if (flags[name] === '') throw new UsageError(`--${name} is empty`);
  }
  if (every === undefined) return;
  if (every < 1000 || every > 86_400_000) throw new UsageError('--every must be between 1s and 1d');
  if (flags.nagios) throw new UsageError('--every cannot be combined with --nagios: Nagios repeats the check itself');
  if (flags.retry !== undefined)
    throw new UsageError('--every cannot be combined with --retry, which would hide that the broker is unreachable');
}
