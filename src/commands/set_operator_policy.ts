import { parsePolicy, putPolicy } from '../api/policies.ts';
import { explainRefusedPolicy, lossesOfSetting } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { naming } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { operatorPolicyDefinition, policyArguments, policyBanner, policyOptions } from '../cli/flags/topology.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';

export default class SetOperatorPolicy extends BaseCommand<typeof SetOperatorPolicy> {
  static override readonly section = 'policies';
  static override summary = 'Sets or updates an operator policy, which limits what policies and clients may ask for';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override args = {
    ...policyArguments,
    name: naming('operator-policy', policyArguments.name),
    definition: operatorPolicyDefinition,
  };
  static override flags = { ...policyOptions, ...allowMessageLoss };
  static override showsDryRun = true;
  static override examples = [
    "rabbitctl set_operator_policy ceiling '^tmp' '{\"max-length\":10000}' --apply-to queues",
  ];

  override banner(): Banner {
    return `Setting operator policy override ${policyBanner(this)}`;
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    return lossesOfSetting(this.context, 'operator-policies', httpError);
  }

  async run(): Promise<Result> {
    const { cluster, args, flags, version } = this;
    const policy = parsePolicy({ args, flags });
    if (flags['dry-run']) {
      const { dryRunPolicy } = await import('../definitions/dry-run.ts');
      return dryRunPolicy(this.context, 'operator_policies', policy);
    }
    const put = putPolicy(cluster.api, flags.vhost, args.name, policy, 'operator-policies');
    await put.catch(explainRefusedPolicy(flags.vhost, version));
    return nothing;
  }
}
