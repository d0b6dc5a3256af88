import { redactArguments } from '../../ssh/redact.ts';
import { type AdviceOptions, commandToType } from '../../text/advice.ts';
import { type ConversionChoices, defaultOptions, type RunOptions } from './run-options.ts';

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

/** An option is spelt like its field, `parallelStage` as `--parallel-stage`, unless this function says otherwise. */
function flagsOfRun(options: RunOptions): AdviceOptions {
  // Advice never carries the consent of --yes.
  const { kind, target, trial, partOf, yes, byEngine, timeouts, overrides, conversion, ...others } = options;
  const { hookBefore, hookAfter, measure, details, commands: { where, ...commands } = {}, ...fields } = others;
  const defaults: Readonly<Record<string, unknown>> = {
    ...defaultOptions,
    ...(byEngine && { packages: 'command' }),
    // A way, not the operator, chooses this for its hops.
    ...(kind === 'upgrade' && options.via !== undefined && { featureFlags: options.featureFlags }),
  };
  const program = (argv: readonly string[] | undefined) => argv && JSON.stringify(redactArguments(argv));
  return flagsOf({
    ...Object.fromEntries(Object.entries(fields).filter(([field, value]) => value !== defaults[field])),
    ...conversion,
    allAtOnce: kind === 'upgrade-all-at-once',
    stateTimeout: Object.entries(timeouts).map((pair) => pair.join('=')),
    hookBefore: program(hookBefore?.argv),
    hookAfter: program(hookAfter?.argv),
    hookOn: (hookBefore ?? hookAfter)?.where === 'node' && 'node',
    ...Object.fromEntries(
      Object.entries(commands).map(([name, argv]) => [`${name}Command`, program(argv as string[])]),
    ),
    commandsOn: where === 'local' && where,
    ...Object.fromEntries(overrides.map((name) => [`allow-${name}`, true])),
  });
}

/** Spells each field as the flag of that name. A list becomes one comma-separated value, except the queue types. */
export function flagsOf(all: object): AdviceOptions {
  const { vhostQueueTypes, ...fields }: ConversionChoices = all;
  const flags = Object.entries<unknown>(fields).map(([field, value]) => [
    field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
    typeof value === 'boolean' ? value : String(value ?? '') || undefined,
  ]);
  const types = vhostQueueTypes && { 'default-queue-type': [fields.defaultQueueType ?? [], vhostQueueTypes].flat() };
  return { ...Object.fromEntries(flags), ...types };
}
