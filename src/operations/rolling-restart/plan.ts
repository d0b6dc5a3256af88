import { basename } from 'node:path';
import { groupByMessage } from '../../checks/finding.ts';
import { type Check, type RunFinding, toVerdicts } from '../../checks/preflight/verdict.ts';
import { readSettingsFile } from '../../checks/survey/settings-file.ts';
import { type MemberSurvey, pendingMembers, type Survey } from '../../checks/survey/survey.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import type { Procedure } from '../../runs/engine/procedure.ts';
import { makePlan } from '../../runs/planning/preflight.ts';
import type { NodePlan, Plan } from '../../runs/records/plan.ts';
import { settingsOf } from '../../versions/config-settings.ts';
import { restartChecks } from './checks.ts';
import { changesMachines } from './options.ts';
import { rebootCheck } from './reboot-check.ts';
import { restartReasons } from './restart-reasons.ts';
import { planSettings, type SettingsPlan } from './settings-plan.ts';

/** What a restart would mean for one node. */
interface Outlook {
  readonly settings: SettingsPlan | undefined;
  /** Undefined without --if-needed. */
  readonly reasons: readonly string[] | undefined;
}

/** Plans `rolling-restart`. Throws the errors of `makePlan` and `readSettingsFile`. */
export const planRestart: Procedure<Plan>['plan'] = async (cluster, { members }, requested) => {
  const file = requested.put === undefined ? undefined : readSettingsFile(requested.put);
  const outlooks = new Map<string, Promise<Outlook>>();
  const outlookOf = (surveyed: MemberSurvey): Promise<Outlook> => {
    return outlooks.getOrInsertComputed(surveyed.name, () => lookAhead(surveyed, requested, file?.content));
  };
  const isSkipped = async (surveyed: MemberSurvey) => (await outlookOf(surveyed)).reasons?.length === 0;
  // The checks treat a skipped node like one that --nodes excludes.
  const withoutSkipped =
    (check: Check): Check =>
    async (survey, options) => {
      const chosen = pendingMembers(survey, options);
      const skipped = await Promise.all(chosen.map(isSkipped));
      if (!skipped.includes(true)) return check(survey, options);
      return check(survey, { ...options, nodes: chosen.flatMap(({ name }, index) => (skipped[index] ? [] : name)) });
    };
  const settings: Check = async (survey, options) => {
    if (file === undefined) return [];
    const plans = await Promise.all(pendingMembers(survey, options).map(outlookOf));
    const found = plans.flatMap(({ settings }) => settings?.findings ?? []);
    return toVerdicts('settings', found, 'no other file overrides the new settings');
  };
  const checks = { ...restartChecks, machine, reboot: rebootCheck, settings, 'load-definitions': loadDefinitions };
  const { plan, verdicts } = await makePlan(cluster, members, requested, {
    checks: Object.fromEntries(Object.entries(checks).map(([name, check]) => [name, withoutSkipped(check)])),
    standing: async (surveyed) => ((await isSkipped(surveyed)) ? 'done' : 'to-do'),
  });
  const seen = await Promise.all(plan.nodes.map(async (node) => ({ node, ...(await outlooks.get(node.name)) })));
  const nodes = seen.map(
    ({ node, reasons, settings }): NodePlan => ({
      ...node,
      ...(reasons !== undefined && { reasons }),
      ...(settings?.file !== undefined && { settings: settings.file }),
    }),
  );
  const due = seen.filter(({ node }) => node.standing !== 'done');
  const details = [
    ...linesByNodes(due.map(({ node, reasons }) => [node.name, reasons && ['a restart is needed', ...reasons]])),
    ...linesByNodes(due.map(({ node, settings }) => [node.name, settings?.lines])),
  ];
  return {
    plan: { ...plan, nodes, ...(details.length > 0 && { details }), ...(file && { putStamp: file.stamp }) },
    verdicts,
  };
};

async function lookAhead(surveyed: MemberSurvey, options: RunOptions, content: string | undefined): Promise<Outlook> {
  const [settings, changes] = await Promise.all([
    content === undefined ? undefined : planSettings(surveyed, basename(options.put ?? ''), content),
    options.ifNeeded ? restartReasons(surveyed, options) : undefined,
  ]);
  const differs = settings !== undefined && !settings.isSame;
  return {
    settings,
    reasons: changes && [...(differs ? ['it does not have the file given with --put'] : []), ...changes],
  };
}

/** Nodes with the same lines share them. The first line is their headline. */
export function linesByNodes(
  entries: readonly (readonly [string, readonly string[] | undefined])[],
): readonly string[] {
  const all = entries.map(([node, lines = []]) => ({ node, lines }));
  return groupByMessage(all, ({ lines }) => lines).flatMap(({ said, nodes }) =>
    said.lines
      .flatMap((line) => line.split('\n'))
      .map((line, at) => (at === 0 ? `${nodes.join(', ')}: ${line}` : `  ${line}`)),
  );
}

/** The work on a machine needs root, and systemd to keep the broker down. `reach` reports a broker that is not found. */
export const machine: Check = (survey, options) => {
  if (!changesMachines(options)) return [];
  const problem =
    '--put, --hook-stopped and --reboot need a broker that systemd runs and a login with root access, but this node lacks one of them';
  // `reach` refuses the main program of a container.
  const turns = pendingMembers(survey, options).filter(({ probe }) => probe?.runner !== 'container');
  if (turns.length === 0) return [];
  const found = turns
    .filter(({ probe }) => probe?.runner === 'itself' || probe?.withoutRoot)
    .map(({ name }): RunFinding => ({ level: 'blocker', node: name, problem }));
  const seenAll = turns.every(({ probe }) => probe !== undefined);
  return toVerdicts('machine', found, 'systemd runs every broker, and the login has root', seenAll);
};

/** Each boot imports the definitions that the settings name. */
function loadDefinitions(survey: Survey, options: RunOptions): ReturnType<Check> {
  const problem =
    'imports definitions at each start: users, permissions and policies in that file replace later changes';
  const found = pendingMembers(survey, options)
    .filter(({ files }) => {
      const settings = files === undefined ? [] : settingsOf(files);
      const skips = settings.some(({ name, value }) => name.endsWith('.skip_if_unchanged') && value === 'true');
      return !skips && settings.some(({ name }) => /(^|\.)(load_definitions|definitions\.import_backend)$/.test(name));
    })
    .map(({ name }): RunFinding => ({ level: 'warning', node: name, problem }));
  return toVerdicts('load-definitions', found, '');
}
