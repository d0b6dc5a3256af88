import type { RunOption } from '../../run-options/declare.ts';
import { defaultOptions } from '../../run-options/shared.ts';
import { upgradeOptions } from '../../run-options/upgrade.ts';
import { type AdviceOptions, commandToType } from '../../text/advice.ts';
import type { RunOptions } from './run-options.ts';

/** Returns the command line of an upgrade with these options, and with `changes` to its flags. `false` removes a flag. */
export function upgradeCommand(options: RunOptions, changes: AdviceOptions, words: readonly string[] = []): string {
  const versions = { to: options.target, erlang: options.erlang, via: undefined };
  const skipsTrial = !options.trial && !options.byEngine && !words.includes('plan');
  const own = changes['migrate-queues'] === false ? { ...options, conversion: {}, keepClassic: '' } : options;
  const flags = { ...versions, ...flagsOfRun(own), 'skip-trial': skipsTrial, ...changes };
  return commandToType('rolling-upgrade', words, flags);
}

/** The changes that lead to `--via`, without the options that it refuses. Custom commands cannot list versions. */
export const inSeveralHops = ({ commands, featureFlags }: RunOptions): AdviceOptions => ({
  via: commands === undefined ? 'auto' : 'VERSIONS',
  nodes: false,
  'all-at-once': false,
  'drain-queues': false,
  ...(featureFlags === 'leave' && { 'feature-flags': false }),
});

/** The flags of the options that differ from their defaults. */
function flagsOfRun(options: RunOptions): AdviceOptions {
  const { kind, byEngine, timeouts, overrides } = options;
  const stored: Readonly<Record<string, unknown>> = { ...options };
  const defaults: typeof stored = {
    ...defaultOptions,
    ...(byEngine && { packages: 'command' }),
    // A way, not the operator, chooses this for its hops.
    ...(kind === 'upgrade' && options.via !== undefined && { featureFlags: options.featureFlags }),
  };
  const own = Object.entries<RunOption>(upgradeOptions)
    .filter(([field]) => stored[field] !== undefined && stored[field] !== defaults[field])
    .flatMap(([field, option]) => Object.entries(option.advise?.(stored[field]) ?? {}));
  const limits = Object.entries(timeouts).map((pair) => pair.join('='));
  return {
    ...Object.fromEntries(own),
    'all-at-once': kind === 'upgrade-all-at-once',
    'state-timeout': limits.join() || undefined,
    ...Object.fromEntries(overrides.map((name) => [`allow-${name}`, true])),
  };
}
