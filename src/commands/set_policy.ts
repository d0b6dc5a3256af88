import { parsePolicy, putPolicy } from '../api/policies.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { naming } from '../cli/flags/input.js';
import { policyArguments, policyBanner, policyOptions } from '../cli/flags/topology.js';
import { confirmPolicyWrite, explainRefusedPolicy, policyWarnings } from '../cli/support/policy-writes.js';
import { nothing, type Result } from '../format/result.js';

export default class SetPolicy extends BaseCommand<typeof SetPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Sets or updates a policy';
  static override description =
    'Only the policy with the highest priority applies to a queue, so a new policy can take settings away. A tighter limit or TTL drops messages for good. --dry-run names the queues that would be affected.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override args = { ...policyArguments, name: naming('policy', policyArguments.name) };
  static override flags = policyOptions;
  static override showsDryRun = true;
  static override examples = ["rabbitctl set_policy limit '^events' '{\"max-length\":10000}' --apply-to queues"];

  override banner(): Banner {
    return `Setting policy ${policyBanner(this)}`;
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, version } = this;
    const policy = parsePolicy({ args, flags });
    if (flags['dry-run']) {
      const { dryRunPolicy } = await import('../definitions/dry-run.js');
      return dryRunPolicy(this.context, 'policies', policy);
    }
    await confirmPolicyWrite(this.context, { kind: 'policies', vhost: flags.vhost, name: args.name, policy });
    const warnings = await policyWarnings(this.context, policy);
    await putPolicy(cluster.api, flags.vhost, args.name, policy).catch(explainRefusedPolicy(flags.vhost, version));
    for (const line of warnings) this.context.note(line);
    return nothing;
  }
}
