import { type AdviceOptions, commandToType, optionsToType, type Text } from '../../advice.js';
import { defaultOptions, type RunOptions } from './run-options.js';

/**
 * Returns the command line of an upgrade with these options, and with `changes` to its flags. The arguments of hooks and
 * custom commands may be secret, so for a run that has them it names only the changes.
 */
export function upgradeCommand(options: RunOptions, changes: AdviceOptions, words: readonly string[] = []): Text {
  const { hookBefore, hookAfter, commands, trial, byEngine } = options;
  if (hookBefore ?? hookAfter ?? commands) return `repeat your command with ${optionsToType(changes)}`;
  const versions = { to: options.target, erlang: options.erlang, via: undefined };
  const skipsTrial = !trial && !byEngine && !words.includes('plan');
  const flags = { ...versions, ...flagsOfRun(options), 'skip-trial': skipsTrial, ...changes };
  return commandToType('rolling-upgrade', words, flags);
}

/** The changes that lead to `--via auto`, which takes none of the other options here. */
export const inSeveralHops = {
  via: 'auto',
  nodes: false,
  'all-at-once': false,
  'drain-queues': false,
  'feature-flags': false,
};

/** An option is spelt like its field, `parallelStage` as `--parallel-stage`, unless this function says otherwise. */
function flagsOfRun(options: RunOptions): AdviceOptions {
  // Advice never carries the consent of --yes.
  const { kind, target, trial, partOf, yes, byEngine, timeouts, overrides, ...fields } = options;
  const defaults: Readonly<Record<string, unknown>> = { ...defaultOptions, ...(byEngine && { packages: 'command' }) };
  return flagsOf({
    ...Object.fromEntries(Object.entries(fields).filter(([field, value]) => value !== defaults[field])),
    allAtOnce: kind === 'upgrade-all-at-once',
    stateTimeout: Object.entries(timeouts).map((pair) => pair.join('=')),
    ...Object.fromEntries(overrides.map((name) => [`allow-${name}`, true])),
  });
}

/** Spells each field as the flag of that name. A list becomes one comma-separated value. */
export const flagsOf = (fields: object): AdviceOptions =>
  Object.fromEntries(
    Object.entries(fields).map(([field, value]) => [
      field.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`),
      typeof value === 'boolean' ? value : String(value ?? '') || undefined,
    ]),
  );
