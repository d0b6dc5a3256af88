import type { ManagementApi } from '../../api/management-api.ts';
import { joinNames } from '../../checks/finding.ts';
import { readMemberView } from '../../cluster/member-states.ts';
import { mayRunApart } from '../../cluster/other-sides.ts';
import { asUnknown, CheckFailed, NotPermitted, Unavailable } from '../../errors.ts';
import { isAccepted } from '../engine/consent.ts';
import type { Engine } from '../engine/engine.ts';
import type { Plan } from '../records/plan.ts';

/**
 * Throws CheckFailed if the end of a partition could undo the run, and bring back its lock. The `ignored` members may be
 * missing. A user without the tag monitoring sees no members. Throws API errors.
 */
export async function demandOneSide({ cluster, plan, signal }: Engine, ignored = plan.absent ?? []): Promise<void> {
  if (plan.options.overrides.includes('lost-changes')) return;
  const view = await readMemberView(cluster.api, { signal }).catch((error: unknown) =>
    error instanceof NotPermitted ? { missing: [], split: [] } : Promise.reject(error),
  );
  if (view === undefined) throw new Unavailable('the cluster does not report which members are running');
  const missing = view.missing.filter((name) => !ignored.includes(name));
  const apart = [...new Set([...(view.split ?? []), ...(await mayRunApart(cluster, missing))])];
  const findings = apart.map((name) => `${name} may be running in another partition`);
  const accept = {
    override: 'lost-changes',
    findings,
    lead: 'If you are certain that no member runs in another partition',
  };
  if (apart.length === 0 || isAccepted({ plan }, accept)) return;
  throw new CheckFailed(
    `${joinNames(apart)} may be running in another partition. When that partition heals, it could undo the changes of this run`,
    {
      hint: 'Continue when all members see each other again. Mirrored queues discard the messages that were published to the losing partition.',
      accept,
    },
  );
}

/** For the plan of a run that works without all members. */
export async function noteAbsent(api: ManagementApi): Promise<Pick<Plan, 'absent'>> {
  const absent = (await readMemberView(api, {}).catch(asUnknown))?.missing ?? [];
  return absent.length === 0 ? {} : { absent };
}
