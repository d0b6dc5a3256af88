import { deletePolicy } from '../api/policies.ts';
import { mapNotFound, noSuchParameter } from '../api/refusals.ts';
import { lossesOfWrite } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming, text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';

export default class ClearOperatorPolicy extends BaseCommand<typeof ClearOperatorPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Removes an operator policy';
  static override description =
    'Its limits end at once on all queues that it matched, and another operator policy may take its place. --dry-run names those queues. If that would delete messages, the command stops first. To undo the change, set it again with `set_operator_policy`; `list_operator_policies` shows its definition.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: naming('operator-policy', text('name of the policy')) };
  static override flags = { vhost, ...ifExists('parameter'), ...allowMessageLoss };
  static override showsDryRun = true;
  static override examples = ['rabbitctl clear_operator_policy ceiling'];

  override banner(): Banner {
    return `Clearing operator policy "${this.args.name}" on vhost "${this.flags.vhost}" ...`;
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { context, flags, args } = this;
    return lossesOfWrite(context, { kind: 'operator-policies', vhost: flags.vhost, name: args.name }, httpError);
  }

  async run(): Promise<Result> {
    if (this.flags['dry-run'])
      return (await import('../definitions/single-policy.ts')).previewPolicy(this.context, 'operator-policies');
    await mapNotFound(
      deletePolicy(this.cluster.api, this.flags.vhost, this.args.name, 'operator-policies'),
      noSuchParameter,
    );
    return nothing;
  }
}
