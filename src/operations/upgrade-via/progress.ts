import { listFeatureFlags } from '../../api/feature-flags.ts';
import { listNodes } from '../../api/nodes.ts';
import { emptyIfNotFound } from '../../api/refusals.ts';
import type { NodeProgress } from '../../checks/survey/survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { PartOf } from '../../cluster/stored-runs/run-options.ts';
import { findMirroringPolicies, type MirroringPolicy } from '../../definitions/mirroring-policies.ts';
import type { RunProgress } from '../../runs/engine/procedure.ts';
import { isPartFinished } from '../../runs/lock/finished-parts.ts';
import { readClusterLock } from '../../runs/lock/read-lock.ts';
import { readMigration } from '../../runs/migration/plan/record.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { type PoliciesStep, stepTitle, type WayStep } from '../../runs/records/way.ts';
import { compareVersions } from '../../versions/capabilities.ts';
import { hasRelaxedCheck } from './relaxed-check.ts';
import { readRunningVersions } from './route.ts';

/** Returns the progress of each step, for `status`. */
export async function wayProgress(cluster: Cluster, { way, options }: Plan, run: string): Promise<RunProgress> {
  const steps = way?.steps ?? [];
  const { held } = await readClusterLock(cluster);
  const current = held?.partOf?.run === run ? held.partOf.step - 1 : undefined;
  const lowest = current === undefined ? await lowestVersion(cluster) : undefined;
  const standingOf = async (step: WayStep, index: number): Promise<NodeProgress | undefined> => {
    if (current !== undefined) return index < current ? 'done' : index === current ? 'half-way' : 'to-do';
    if (lowest === undefined) return undefined;
    if (await isStepDone(cluster, step, lowest, { run, step: index + 1 }, options.keepClassic)) return 'done';
    return 'to-do';
  };
  const found = [];
  for (const [index, step] of steps.entries()) {
    const standing = await standingOf(step, index);
    found.push({ state: step.state, title: stepTitle(step), ...(standing !== undefined && { standing }) });
  }
  return { steps: found };
}

/** Returns the lowest running version; undefined unless every member reports its version. */
export async function lowestVersion(cluster: Cluster): Promise<string | undefined> {
  const members = (await cluster.members()).map((node) => ({ name: node.name, node }));
  const { versions, isComplete } = await readRunningVersions(members);
  return isComplete ? versions[0] : undefined;
}

/** Asks the cluster whether a step without an open run is done. Throws API errors. */
export async function isStepDone(
  cluster: Cluster,
  step: WayStep,
  lowest: string,
  part: PartOf,
  kept?: string,
): Promise<boolean> {
  const { api } = cluster;
  // Only the plan of its run can tell whether a hop to another package of the same version is done.
  if (step.state === 'hop') return step.from !== step.to && compareVersions(lowest, step.to) >= 0;
  const difference = compareVersions(lowest, step.from);
  if (difference !== 0) return difference > 0;
  switch (step.state) {
    case 'flags':
      return (await listFeatureFlags(api)).every(
        ({ name = '', state }) => state === 'enabled' || !step.flags.includes(name),
      );
    case 'restart':
      return isPartFinished(cluster, part);
    case 'shovel-plugin':
      return (await listNodes(api, ['name', 'applications'])).every(({ applications = [] }) =>
        applications.some(({ name }) => name === 'rabbitmq_shovel'),
      );
    case 'relaxed-check':
      return hasRelaxedCheck(cluster);
    case 'migrate': {
      // A migration that has lost its lock may still hold messages, although every queue is converted.
      if ((await readMigration(cluster, step.vhost)) !== undefined) return false;
      const policies = await emptyIfNotFound(
        api,
        findMirroringPolicies(api, step.from, step.vhost, kept, step.conversion),
      );
      return policies.every(({ convertible }) => convertible.length === 0);
    }
    case 'policies':
      return (await remainingPolicies(cluster, step)).length === 0;
  }
}

/** Returns the policies of the step that still mirror. The checks of the next hop report any that are not in the plan. */
export async function remainingPolicies(
  { api }: Cluster,
  { from, policies }: PoliciesStep,
  kept?: string,
): Promise<readonly MirroringPolicy[]> {
  return (await findMirroringPolicies(api, from, undefined, kept)).filter(({ kind, vhost, policy }) =>
    policies.some((one) => one.kind === kind && one.vhost === vhost && one.name === policy.name),
  );
}
