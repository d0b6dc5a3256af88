import { getOverview } from '../../api/overview.js';
import { compareVersions } from '../../cluster/capabilities.js';
import type { NamedNode } from '../node-queries.js';
import { hasKhepri, pendingMembers, targetVersion } from '../survey/survey.js';
import { answeringMembers, type Check, type RunFinding, toVerdicts } from './verdict.js';

/** With --khepri: checks that the migration to Khepri is safe on the target version. No option overrides it. */
export const khepri: Check = async (survey, options) => {
  const to = targetVersion(survey, options);
  if (!options.khepri || to === undefined || hasKhepri(survey)) return [];
  const report = (level: RunFinding['level'], message: string) => [{ check: 'khepri', level, message }];
  if (compareVersions(to, '3.13.0') < 0) return report('warning', `--khepri has no effect: ${to} has no Khepri`);
  const members = answeringMembers(survey.members).map(({ member }) => member);
  const obstacle = await khepriObstacle(members, to);
  if (obstacle !== undefined) return report('blocker', `${obstacle}. To upgrade now, omit --khepri`);
  if (pendingMembers(survey, options).length === 0)
    return report('warning', '--khepri has no effect, because no node needs the upgrade');
  return toVerdicts(
    'khepri',
    [],
    'khepri_db can be enabled after the upgrade',
    members.length === survey.members.length,
  );
};

/** Returns why khepri_db must stay off on this version, or undefined if it can be enabled. Throws API errors. */
export async function khepriObstacle(members: readonly NamedNode[], version: string): Promise<string | undefined> {
  // Release notes 4.0.1.
  if (compareVersions(version, '4.0.0') < 0)
    return `${version} with Khepri can never be upgraded to 4.x, and khepri_db cannot be disabled. Enable it on 4.2`;
  for (const { name, node } of members) {
    const { exchange_types: types } = await getOverview(node.api, ['exchange_types']);
    if (types === undefined)
      return `${name} does not list its exchange types, so it may have delayed messages, which khepri_db deletes`;
    // The plugin keeps them in Mnesia, whose files the migration deletes (rabbit_khepri.erl).
    if (types.some((type) => type.name === 'x-delayed-message'))
      return `${name} runs rabbitmq_delayed_message_exchange, and enabling khepri_db deletes its waiting messages. Before you enable it, let them reach their queues and disable the plugin on every node`;
  }
  return undefined;
}
