import { allGiven } from '../api/given.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { hiddenVhostsGap } from '../cluster/visibility.js';
import { UsageError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import { listMirroringPolicies, stopMirroring, withoutMirroring } from '../queues/mirroring.js';
import { commandToType } from '../text/advice.js';
import { hasFeature } from '../versions/capabilities.js';

export default class RemoveClassicQueueMirroringFromPolicies extends BaseCommand<
  typeof RemoveClassicQueueMirroringFromPolicies
> {
  static override readonly section = 'operations';
  static override summary = 'Removes classic queue mirroring keys from all policies (3.13; removed in 4.0)';
  static override description =
    'Mirrored queues keep only one copy of their messages, and a policy without other keys is deleted. To undo this, set each policy again; `list_policies_with_classic_queue_mirroring` shows them. `migrate-queues run` keeps the queues replicated instead.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override risky = true;
  static override examples = ['rabbitctl remove_classic_queue_mirroring_from_policies'];

  override banner(): Banner {
    return 'Will remove keys that enable classic queue mirroring from all regular and operator policies';
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.version();
    if (hasFeature(rabbitmq, 'lists_of_mirroring_policies')) await this.#confirmNewLimits(rabbitmq);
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

  async #confirmNewLimits(version: string): Promise<void> {
    const { findMirroringPolicies, gainWarnings } = await import('../definitions/mirroring-policies.js');
    const { judgePolicyWrites, lossLines } = await import('../definitions/policy-losses.js');
    const { api } = this.cluster;
    const found = await findMirroringPolicies(api, version);
    const writes = found.map(({ kind, vhost, policy }) => ({
      kind,
      vhost,
      name: policy.name,
      policy: withoutMirroring(policy),
    }));
    // A policy without other keys is deleted, and a lower one can take its place.
    const { losses } = await judgePolicyWrites(api, writes, version);
    const gains = gainWarnings(found);
    const warnings = [...gains, ...(losses.length === 0 ? [] : [lossLines('this change', losses, 20).join('\n')])];
    if (warnings.length === 0) return;
    if (gains.length > 0 && this.context.hidesNotes && !this.context.flags.yes)
      throw new UsageError('removing the keys can delete messages, so no policy was changed', {
        hint: [...warnings, 'Add --yes to remove them anyway.'].join('\n'),
      });
    for (const line of warnings) this.context.note(`warning: ${line}`);
    if (!this.context.interactive || (await this.context.confirm('Remove the keys anyway?'))) return;
    throw new UsageError('not confirmed, so no policy was changed', {
      hint: `To get commands that change the policies without applying them to these queues: ${commandToType('migrate-queues plan')}`,
    });
  }
}
