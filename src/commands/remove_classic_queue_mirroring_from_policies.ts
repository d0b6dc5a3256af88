import { allGiven } from '../api/given.ts';
import { lossesOfUnmirroring } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { hiddenVhostsGap } from '../cluster/visibility.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';
import { listMirroringPolicies, stopMirroring } from '../queues/mirroring.ts';

export default class RemoveClassicQueueMirroringFromPolicies extends BaseCommand<
  typeof RemoveClassicQueueMirroringFromPolicies
> {
  static override readonly section = 'operations';
  static override summary = 'Removes classic queue mirroring keys from all policies (3.13; removed in 4.0)';
  static override description =
    'Mirrored queues keep only one copy of their messages, and a policy without other keys is deleted. The other keys then apply to quorum queues and streams too; if that would delete messages, the command stops first. To undo the change, set each policy again; `list_policies_with_classic_queue_mirroring` shows them. `migrate-queues run` keeps the queues replicated instead.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override risky = true;
  static override flags = allowMessageLoss;
  static override examples = ['rabbitctl remove_classic_queue_mirroring_from_policies'];

  override banner(): Banner {
    return 'Will remove keys that enable classic queue mirroring from all regular and operator policies';
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    return lossesOfUnmirroring(this.context, httpError);
  }

  async run(): Promise<Result> {
    // Same order as rabbitmqctl, because a failure leaves the remaining policies unchanged.
    for (const kind of ['policies', 'operator-policies'] as const) {
      const policies = await listMirroringPolicies(this.context, kind);
      if (policies === undefined) return this.nodeTool();
      for (const policy of allGiven('policy', policies)) await stopMirroring(this.context, kind, policy);
    }
    const gap = await hiddenVhostsGap(this.cluster.api);
    if (gap !== undefined) throw gap;
    return nothing;
  }
}
