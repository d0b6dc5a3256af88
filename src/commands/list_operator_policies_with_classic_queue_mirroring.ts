import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { hiddenVhostsGap, reportHidden } from '../cluster/visibility.ts';
import type { Result } from '../format/result.ts';
import { listMirroringPolicies } from '../queues/mirroring.ts';
import { mirroringPolicyRows } from '../queues/policies.ts';

export default class ListOperatorPoliciesWithClassicQueueMirroring extends ListCommand<
  typeof ListOperatorPoliciesWithClassicQueueMirroring
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the operator policies that mirror classic queues (3.13; removed in 4.0)';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override readonly formatter = 'table';
  static override examples = ['rabbitctl list_operator_policies_with_classic_queue_mirroring'];

  override banner(): Banner {
    return 'Listing operator policies with classic queue mirroring ...';
  }

  async run(): Promise<Result> {
    const policies = await listMirroringPolicies(this.context, 'operator-policies');
    if (policies === undefined) return this.nodeTool();
    reportHidden(this.context, policies.length, await hiddenVhostsGap(this.cluster.api));
    return mirroringPolicyRows(policies);
  }
}
