import { basename } from 'node:path';
import { type Rollout, withSettingsFile } from '../../checks/preflight/advised-settings.ts';
import { withPrefetchWays } from '../../checks/preflight/global-prefetch.ts';
import { type Check, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import { initialProgress } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { PlanResult, Procedure } from '../../runs/engine/procedure.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import { commandToType } from '../../text/advice.ts';
import { linesByNodes, machine } from '../rolling-restart/plan.ts';
import { planSettings, type SettingsPlan } from '../rolling-restart/settings-plan.ts';
import { rollingUpgradeChecks } from './checks.ts';
import { withKeptDefaults } from './keep-defaults.ts';

/** Plans a rolling upgrade. Throws the errors of `makePlan` and `readSettingsFile`. */
export const planUpgrade: Procedure['plan'] = async (cluster, { members }, options) => {
  const { plan, verdicts } = await withKeptDefaults((kept) =>
    planWithFile(cluster, members, options, { ...rollingUpgradeChecks, ...kept }),
  );
  // As a part of an unfinished --via run, this upgrade cannot be typed again with --put. So the advice is a restart.
  const rollout = options.partOf ? {} : rolloutByUpgrade(options);
  return { plan, verdicts: withSettingsFile(withPrefetchWays(verdicts, { rollout }), rollout) };
};

/** Adds the file of `--put` to the plan of an upgrade. The survey already shows the nodes with that file. */
export async function planWithFile(
  cluster: Cluster,
  members: readonly Member[],
  options: RunOptions,
  checks: Readonly<Record<string, Check>>,
): Promise<PlanResult> {
  const { put } = options;
  if (put === undefined) return makePlan(cluster, members, options, { checks });
  const { content, stamp } = readSettingsFile(put);
  const plans = new Map<string, SettingsPlan>();
  const settings: Check = async (survey, own) => {
    const chosen = survey.members.filter(({ name }) => own.nodes?.includes(name) ?? true);
    const found = chosen.map(async (surveyed): Promise<readonly RunFinding[]> => {
      const { name: node } = surveyed;
      const plan = await planSettings(surveyed, basename(put), content);
      plans.set(node, plan);
      if (plan.isSame || initialProgress(surveyed, own) !== 'done') return plan.findings;
      const problem = 'is already upgraded, so only a restart can install the file';
      const advice = commandToType('rolling-restart', [], { put, nodes: node });
      return [{ level: 'blocker', node, problem, separator: ': ', advice }];
    });
    return toVerdicts('settings', (await Promise.all(found)).flat(), 'no other file overrides the new settings');
  };
  const { plan, verdicts } = await makePlan(cluster, members, options, { checks: { ...checks, machine, settings } });
  const nodes = plan.nodes.map((node) => {
    const file = plans.get(node.name)?.file;
    return file === undefined ? node : { ...node, settings: file };
  });
  const details = linesByNodes(nodes.map(({ name }) => [name, plans.get(name)?.lines]));
  return { plan: { ...plan, nodes, details, putStamp: stamp }, verdicts };
}

/** Advises the same upgrade with `--put`, if it can take that option. */
export function rolloutByUpgrade(options: RunOptions, syncMirrors = false): Rollout {
  if (options.packages === 'command' || options.nodes !== undefined) return {};
  const command = (put: string) => upgradeCommand(options, { put, 'sync-mirrors': syncMirrors || options.syncMirrors });
  return { command, put: options.put };
}
