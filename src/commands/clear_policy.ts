import { deletePolicy } from '../api/policies.js';
import { mapNotFound, noSuchParameter } from '../api/refusals.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { naming, text, vhost } from '../cli/flags/input.js';
import { ifExists } from '../cli/flags/scripts.js';
import { confirmPolicyWrite, policyWarnings } from '../cli/support/policy-writes.js';
import { nothing, type Result } from '../format/result.js';

export default class ClearPolicy extends BaseCommand<typeof ClearPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Removes a policy';
  static override description =
    'Its queues and exchanges lose its settings at once, such as a dead letter exchange, mirroring or federation, and another policy may take its place. --dry-run names them. `set_policy` sets the policy again, but brings back no dropped message; `list_policies` shows its definition.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: naming('policy', text('name of the policy')) };
  static override flags = { vhost, ...ifExists('parameter') };
  static override showsDryRun = true;
  static override examples = ['rabbitctl clear_policy limit'];

  override banner(): Banner {
    return `Clearing policy "${this.args.name}" on vhost "${this.flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { context, cluster, flags, args } = this;
    if (flags['dry-run']) return (await import('../definitions/single-policy.js')).previewPolicy(context, 'policies');
    await confirmPolicyWrite(context, { kind: 'policies', vhost: flags.vhost, name: args.name });
    const warnings = await policyWarnings(context);
    await mapNotFound(deletePolicy(cluster.api, flags.vhost, args.name), noSuchParameter);
    for (const line of warnings) context.note(line);
    return nothing;
  }
}
