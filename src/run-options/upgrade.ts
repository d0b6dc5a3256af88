import { UsageError } from '../errors.ts';
import { packageSystemNames } from '../machines/packages/package-system-names.ts';
import { plainVersion } from '../text/quantities.ts';
import { conversionOptions } from './conversion.ts';
import { combined, eachWith, option } from './declare.ts';
import { choice, count, onOff, parsed, version } from './flag-kinds.ts';
import {
  backups,
  byEngine,
  canary,
  commandsWithInstall,
  defaultOptions,
  hooks,
  keepConnections,
  localFile,
  nodes,
  soak,
  syncMirrors,
} from './shared.ts';

const wayFlags = {
  via: parsed('versions on the upgrade path before --to, comma-separated; auto chooses them', 'texts', parseVia),
  'migrate-queues': onOff(
    'before the hop to 4.x, convert mirrored queues to quorum queues, with a downtime for each virtual host',
  ),
};

/** Advice omits it, because a run does not take it. */
function onlyForPlan<Name extends string>(name: Name, help: string) {
  const { advise: _, ...declaration } = option(name, onOff(help, { helpGroup: 'CHECKING FIRST' }));
  return declaration;
}

/** The options of `rolling-upgrade`. */
export const upgradeOptions = {
  /** `4.0.9` or `4.0.9-1`; none if only Erlang is upgraded. */
  target: option('to', version("RabbitMQ version, or the package's exact version; omit it to list the versions")),
  /** `auto`: the newest package of each series that the way needs. `--migrate-queues` alone makes a way with one hop. */
  via: combined({
    flags: wayFlags,
    store: (given) => given.via ?? (given['migrate-queues'] ? [] : undefined),
    json: 'texts',
    advise: (via) => ({ via: String(via) || undefined }),
  }),
  migrateQueues: combined({
    flags: wayFlags,
    store: (given): boolean | undefined => given['migrate-queues'] || (given.via && false),
    json: 'boolean',
    advise: (migrates) => ({ 'migrate-queues': migrates }),
  }),
  khepri: option('khepri', onOff('also enable the feature flag khepri_db, which 4.3 requires; this cannot be undone')),
  canary,
  soak,
  ...backups,
  ...hooks,
  ...eachWith({ helpGroup: 'MIRRORED QUEUES' }, { syncMirrors, ...conversionOptions }),
  ...eachWith(
    { helpGroup: 'MORE OPTIONS' },
    {
      nodes,
      keepConnections,
      /** `27`, `27.3.4` or a package version. */
      erlang: option('erlang', version('Erlang version, such as 27 or 27.3.4; without --to, upgrade only Erlang')),
      /** The content of the file is never stored with a run. */
      put: localFile(
        'put',
        'local file of settings to install on each node while it is stopped, as in rolling-restart',
      ),
      /** Boot the target version in isolation before the first turn. */
      trial: combined({
        flags: {
          trial: onOff('with plan: also boot the target version in isolation on each node, as a run does', {
            helpGroup: 'CHECKING FIRST',
          }),
          'skip-trial': onOff('run without the trial boot of the target version'),
        },
        store: (given): boolean | undefined => given['skip-trial'] === false || undefined,
        json: 'boolean',
      }),
      featureFlags: option(
        'feature-flags',
        choice('what to do with disabled feature flags afterwards', ['ask', 'enable', 'leave'], {
          default: defaultOptions.featureFlags,
        }),
      ),
    },
  ),
  details: onlyForPlan(
    'details',
    'with plan and --via or --migrate-queues: show every step, queue, policy and warning',
  ),
  measure: onlyForPlan(
    'measure',
    'with plan and --migrate-queues: predict the downtime from test messages on this cluster',
  ),
  ...eachWith(
    { helpGroup: 'FULL STOP' },
    {
      /** Not stored, because it chooses the kind of the run. */
      allAtOnce: {
        flags: { 'all-at-once': onOff('stop all nodes, upgrade them and start them: one downtime, no mixed versions') },
      },
      drainQueues: option(
        'drain-queues',
        onOff('with --all-at-once: first block publishers and wait until the queues are empty'),
      ),
    },
  ),
  ...eachWith(
    { helpGroup: 'PACKAGES' },
    {
      packages: option(
        'packages',
        choice('package manager', ['auto', ...packageSystemNames, 'command'], { default: defaultOptions.packages }),
      ),
      commands: commandsWithInstall,
      hold: option('hold', onOff('leave the package on hold afterwards')),
      parallelStage: option(
        'parallel-stage',
        count('how many hosts download at a time', { default: defaultOptions.parallelStage }),
      ),
    },
  ),
  byEngine,
};

function parseVia(word: string, name: string): 'auto' | readonly string[] {
  if (word === 'auto') return word;
  const versions = word.split(',').map((each) => plainVersion(each.trim()));
  if (versions.every((each) => /^(\d+:)?\d+\.\d+\.\d/.test(each))) return versions;
  throw new UsageError(`--${name} takes auto, or full versions such as 3.13.7,4.2.5, not "${word}"`);
}
