import { enableFeatureFlag, type FeatureFlag, listFeatureFlags } from '../api/feature-flags.ts';
import type { ManagementApi } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { combineFailures, fallbackReason } from '../cli/fallback/node-tool.ts';
import { flag, rabbitctlOnly, text } from '../cli/flags/input.ts';
import { withPartialProgress } from '../cluster/explain-errors.ts';
import { CheckFailed, DataError } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';

export default class EnableFeatureFlag extends BaseCommand<typeof EnableFeatureFlag> {
  static override readonly section = 'feature_flags';
  static override summary = 'Enables a feature flag, or all stable ones; this cannot be undone';
  static override description =
    'A feature flag cannot be disabled again, and nodes of a version without it can no longer join the cluster. Enabling khepri_db moves all metadata to Khepri. `list_feature_flags` shows the flags and their states.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = { feature_flag: text('name of the feature flag, or all') };
  static override flags = {
    'opt-in': flag('enable the flag even if it is experimental', 'o'),
    experimental: flag('alias of --opt-in', 'e'),
    'allow-retained-loss': rabbitctlOnly(flag("continue even if khepri_db deletes MQTT's retained messages")),
  };
  static override examples = ['rabbitctl enable_feature_flag all'];

  override validate(): void {
    if (this.args.feature_flag === '') {
      throw new DataError('Bad argument: feature flag (or group) name cannot be an empty string');
    }
  }

  override banner(): Banner {
    return this.args.feature_flag === 'all'
      ? 'Enabling all feature flags ...'
      : `Enabling feature flag "${this.args.feature_flag}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, flags, settings, context } = this;
    const { feature_flag: name } = this.args;
    const optIn = flags['opt-in'] || flags.experimental;
    if (name === 'all' && optIn) {
      throw new DataError('--opt-in (or --experimental) is not allowed when enabling all feature flags', {
        hint: 'Use --opt-in with the name of one feature flag.',
        exitCode: 64,
      });
    }
    const { guardFlag } = await import('../health/guard-flag.ts');
    const request = { name, optIn, allowsRetainedLoss: flags['allow-retained-loss'] };
    const guardFallback = async (error: unknown): Promise<never> => {
      // The node tool, which answers instead of HTTP, has no such guard.
      if (fallbackReason(error, EnableFeatureFlag, settings.apiOnly.value) !== undefined)
        await guardFlag(context, request).catch((failure: unknown) => {
          if (failure instanceof CheckFailed) throw failure;
          throw combineFailures(error, [[cluster.nodes[0]?.name ?? cluster.name, failure]]);
        });
      throw error;
    };
    const known = await listFeatureFlags(cluster.api).catch(guardFallback);
    await guardFlag(context, request, known).catch(guardFallback);
    await (name === 'all' ? enableAll(cluster.api, known) : enableOne(cluster.api, known, name, optIn));
    return nothing;
  }
}

/** Checks the opt-in on the client, like rabbitmqctl: the HTTP API enables experimental flags unconditionally. */
async function enableOne(
  api: ManagementApi,
  known: readonly FeatureFlag[],
  name: string,
  optIn: boolean,
): Promise<void> {
  const found = known.find((candidate) => candidate.name === name);
  if (found === undefined) {
    throw new DataError(`Feature flag ${name} is not supported by the cluster`, {
      hint: 'list_feature_flags shows the supported flags.',
      exitCode: 64,
    });
  }
  if (found.stability === 'experimental' && !optIn) {
    throw new DataError(`Feature flag ${name} requires the user to explicitly opt-in`, {
      hint: 'The flag is experimental and cannot be disabled again. Use --opt-in to enable it.',
      exitCode: 64,
    });
  }
  try {
    await enableFeatureFlag(api, name);
  } catch (error) {
    if (!(error instanceof DataError)) throw error;
    const message = `Feature flag ${name} cannot be enabled: ${error.message}`;
    throw new DataError(message, { exitCode: exitCodeFor(error), cause: error });
  }
}

/** HTTP has no "all", so this enables the remaining stable flags one by one, as the server would. */
async function enableAll(api: ManagementApi, known: readonly FeatureFlag[]): Promise<void> {
  const pending = known.filter(({ state, stability = 'stable' }) => state !== 'enabled' && stability === 'stable');
  const enabled: string[] = [];
  for (const { name = '' } of pending) {
    try {
      await enableFeatureFlag(api, name);
      enabled.push(name);
    } catch (cause) {
      const done = `Enabled so far: ${enabled.join(', ') || 'none'}. Fix the cause and run the command again.`;
      const message = `feature flag ${name} could not be enabled: ${cause instanceof Error ? cause.message : cause}`;
      throw withPartialProgress(cause, done, {
        message,
        ...(cause instanceof DataError ? { exitCode: exitCodeFor(cause) } : {}),
      });
    }
  }
}

/** HTTP 400 `unsupported` means that some node of the cluster does not support the flag. */
const exitCodeFor = ({ message }: DataError): number => (message === 'unsupported' ? 64 : 69);
