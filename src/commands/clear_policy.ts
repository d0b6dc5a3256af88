import { deletePolicy } from '../api/policies.ts';
import { mapNotFound, noSuchParameter } from '../api/refusals.ts';
import { lossesOfWrite } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming, text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';

export default class ClearPolicy extends BaseCommand<typeof ClearPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Removes a policy';
  static override description =
    'Its queues and exchanges lose its settings at once, such as a dead letter exchange, mirroring or federation, and another policy may take its place. --dry-run names them. If that would delete messages, the command stops first. `set_policy` sets the policy again; `list_policies` shows its definition.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: naming('policy', text('name of the policy')) };
  static override flags = { vhost, ...ifExists('parameter'), ...allowMessageLoss };
  static override showsDryRun = true;
  static override examples = ['rabbitctl clear_policy limit'];

  override banner(): Banner {
    return `Clearing policy "${this.args.name}" on vhost "${this.flags.vhost}" ...`;
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { context, flags, args } = this;
    return lossesOfWrite(context, { kind: 'policies', vhost: flags.vhost, name: args.name }, httpError);
  }

  async run(): Promise<Result> {
    const { context, cluster, flags, args } = this;
    if (flags['dry-run']) return (await import('../definitions/single-policy.ts')).previewPolicy(context, 'policies');
    await mapNotFound(deletePolicy(cluster.api, flags.vhost, args.name), noSuchParameter);
    return nothing;
  }
}
