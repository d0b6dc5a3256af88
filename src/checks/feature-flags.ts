import { commandToType } from '../advice.js';
import { type FeatureFlag, listFeatureFlags } from '../api/feature-flags.js';
import { type HealthFinding, joinNames, type Outcome, outcome } from './finding.js';
import { firstNode } from './node-queries.js';
import { answering, type Snapshot } from './snapshot.js';

/** Finds disabled stable feature flags. `versions` are the RabbitMQ versions that the nodes run. */
export function checkStableFlags(
  flags: readonly FeatureFlag[],
  versions: readonly (string | undefined)[],
): readonly HealthFinding[] {
  // During an upgrade, the newer version's flags cannot be enabled yet.
  if (new Set(versions).size > 1) return [];
  const disabled = flags.filter(({ state, stability }) => state === 'disabled' && stability === 'stable');
  const names = disabled.flatMap(({ name }) => name ?? []);
  if (names.length === 0) return [];
  const message = `stable feature flags are off: ${joinNames(names)}`;
  return [{ check: 'feature-flags', level: 'warning', names, message, advice: enableFlagsText(disabled) }];
}

/** Runs `checkStableFlags` on a snapshot. Sends no request during an upgrade. */
export async function checkFeatureFlags(snapshot: Snapshot): Promise<Outcome> {
  const versions = answering(snapshot.nodes).map(({ overview }) => overview.rabbitmq_version);
  if (new Set(versions).size > 1) return outcome([]);
  return firstNode(snapshot, 'feature-flags', async ({ node }) =>
    checkStableFlags(await listFeatureFlags(node.api), versions),
  );
}

/** Returns the commands that enable the flags. Experimental flags (khepri_db before 4.2) need --experimental. */
export function enableFlagsText(flags: readonly FeatureFlag[]): string {
  const commands = flags.map(({ name = 'NAME', stability }) =>
    commandToType('enable_feature_flag', [name], { experimental: stability === 'experimental' }),
  );
  return `Turn them on when all nodes are up:\n${commands.join('\n')}`;
}
