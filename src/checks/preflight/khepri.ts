import { getFullOverview, getOverview } from '../../api/overview.js';
import { CheckFailed } from '../../errors.js';
import { hasFeature } from '../../versions/capabilities.js';
import { hasKhepri } from '../../versions/khepri.js';
import { askEach, type NamedNode } from '../node-queries.js';
import { pendingMembers, targetVersion } from '../survey/survey.js';
import { answeringMembers, type Check, type RunFinding, toVerdicts } from './verdict.js';

/** With --khepri: checks that the migration to Khepri is safe on the target version. */
export const khepri: Check = async (survey, options) => {
  const to = targetVersion(survey, options);
  if (!options.khepri || to === undefined || hasKhepri(survey)) return [];
  const report = (level: RunFinding['level'], message: string) => [{ check: 'khepri', level, message }];
  if (!hasFeature(to, 'khepri')) return report('warning', `--khepri has no effect: ${to} has no Khepri`);
  const members = answeringMembers(survey.members).map(({ member }) => member);
  const obstacle = await khepriObstacle(members, to);
  if (obstacle !== undefined) return report('blocker', `${obstacle}. To upgrade now, omit --khepri`);
  if (pendingMembers(survey, options).length === 0)
    return report('warning', '--khepri has no effect, because no node needs the upgrade');
  return toVerdicts(
    'khepri',
    await retainedLoss(members),
    'khepri_db can be enabled after the upgrade',
    members.length === survey.members.length,
  );
};

/** Returns why khepri_db must stay off on this version, or undefined if it can be enabled. Throws API errors. */
export async function khepriObstacle(
  members: readonly { readonly name: string; readonly node: Pick<NamedNode['node'], 'api'> }[],
  version: string,
): Promise<string | undefined> {
  if (!hasFeature(version, 'upgradable_khepri'))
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

/**
 * Returns a blocker if nodes hold retained MQTT messages, or cannot count them. khepri_db deletes their files with
 * Mnesia's (rabbit_khepri.erl), and a node serves them from the open file until it stops.
 */
export async function retainedLoss(members: readonly NamedNode[]): Promise<readonly RunFinding[]> {
  const { found } = await askEach(
    members,
    async (member) => {
      const count = await countRetained(member);
      return count === 0 ? [] : [`${member.name} has ${count} retained message${count === 1 ? '' : 's'}`];
    },
    ({ name }, error) => `${name} has an unknown number (${error.message})`,
  );
  if (found.length === 0) return [];
  const message = `enabling khepri_db deletes MQTT's retained messages: ${found.join(', ')}\nThey are gone after each node's next start. Publish them again after that start, not before.`;
  return [{ level: 'blocker', override: 'retained-loss', message }];
}

async function countRetained({ node }: NamedNode): Promise<number> {
  // Without statistics, the overview has no listeners.
  const { listeners } = await getFullOverview(node.api);
  if (listeners?.some(({ protocol }) => protocol?.includes('mqtt')) === false) return 0;
  const { code, stdout, stderr } = await node.tool('rabbitmqctl', ['eval', countExpression], {
    quiet: true,
    deadline: 120_000,
  });
  const [count] = /^\d+$/m.exec(stdout) ?? [];
  if (code === 0 && count !== undefined) return Number(count);
  throw new CheckFailed(`rabbitmqctl eval failed with code ${code}: ${stderr.trim().split('\n')[0]}`);
}

/** The plugin's other store, ETS, writes its file when the node stops, and loses nothing. */
const countExpression =
  'lists:sum([dets:info(T, size) || T <- dets:all(), F <- [dets:info(T, filename)], F =/= undefined, string:find(F, "/mqtt_retained_") =/= nomatch]).';
