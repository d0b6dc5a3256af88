import { parsePolicy, putPolicy } from '../api/policies.ts';
import { explainRefusedPolicy, lossesOfSetting } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { policyArguments, policyBanner, policyOptions } from '../cli/flags/topology.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';

export default class SetPolicy extends BaseCommand<typeof SetPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Sets or updates a policy';
  static override description =
    "Only the policy with the highest priority applies to a queue, so a new policy can take settings away. If the change would delete messages, or take a queue's dead letter exchange away, the command stops first. --dry-run names the queues that would be affected.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override args = { ...policyArguments, name: naming('policy', policyArguments.name) };
  static override flags = { ...policyOptions, ...allowMessageLoss };
  static override showsDryRun = true;
  static override examples = ["rabbitctl set_policy limit '^events' '{\"max-length\":10000}' --apply-to queues"];

  override banner(): Banner {
    return `Setting policy ${policyBanner(this)}`;
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    return lossesOfSetting(this.context, 'policies', httpError);
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, version } = this;
    const policy = parsePolicy({ args, flags });
    if (flags['dry-run']) {
      const { dryRunPolicy } = await import('../definitions/dry-run.ts');
      return dryRunPolicy(this.context, 'policies', policy);
    }
    await putPolicy(cluster.api, flags.vhost, args.name, policy).catch(explainRefusedPolicy(flags.vhost, version));
    return nothing;
  }
}
