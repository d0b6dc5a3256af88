import { eachMember, toVerdicts, type Verdict } from '../../checks/preflight/verdict.ts';
import type { PluginsAndListeners } from '../../checks/survey/node-plugins.ts';
import { askForPlan } from '../../checks/survey/plan-questions.ts';
import type { MemberSurvey } from '../../checks/survey/survey.ts';
import type { RunKind } from '../../cluster/stored-runs/run-kind.ts';

const restartingKinds: readonly RunKind[] = ['upgrade', 'upgrade-all-at-once', 'restart', 'restart-node', 'backup'];

/** Reads the plugins and listeners of the nodes that a run restarts. A running node that does not list them is a blocker. */
export async function notePlugins(
  turns: readonly MemberSurvey[],
  kind: RunKind,
): Promise<{ readonly had: ReadonlyMap<string, PluginsAndListeners>; readonly verdicts: readonly Verdict[] }> {
  const had = new Map<string, PluginsAndListeners>();
  const { found } = await eachMember(restartingKinds.includes(kind) ? turns : [], async (surveyed) => {
    const { plugins, listeners } = await askForPlan(surveyed);
    had.set(surveyed.name, { plugins, listeners });
    return [];
  });
  const blockers = found.map((finding) => ({ ...finding, override: 'lost-plugins' as const }));
  return { had, verdicts: toVerdicts('plugins-and-listeners', blockers, '') };
}
