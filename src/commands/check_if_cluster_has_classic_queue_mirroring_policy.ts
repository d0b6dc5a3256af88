import type { Policy } from '../api/policies.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { hiddenVhostsGap } from '../cluster/visibility.ts';
import { CheckFailed } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { listMirroringPolicies } from '../queues/mirroring.ts';

export default class CheckIfClusterHasClassicQueueMirroringPolicy extends BaseCommand<
  typeof CheckIfClusterHasClassicQueueMirroringPolicy
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a policy mirrors classic queues (3.13; removed in 4.0)';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override examples = ['rabbitctl check_if_cluster_has_classic_queue_mirroring_policy'];

  override banner(): Banner {
    return 'Checking if cluster has any classic queue mirroring policy ...';
  }

  async run(): Promise<Result> {
    const { outputFormat, flags } = this.context;
    const policies = await listMirroringPolicies(this.context, 'policies');
    const operatorPolicies = await listMirroringPolicies(this.context, 'operator-policies');
    if (policies === undefined || operatorPolicies === undefined) return this.nodeTool();
    if (policies.length + operatorPolicies.length > 0) {
      const lines = [
        ...policies.map(({ name = '' }) => `Policy ${name} enables classic queue mirroring`),
        ...operatorPolicies.map(({ name = '' }) => `Operator policy ${name} enables classic queue mirroring`),
      ];
      const message = 'Cluster reported policies enabling classic queue mirroring';
      // The node tool prints a definition as a list of pairs.
      const shown = (policy: Policy) =>
        flags.output === undefined ? { ...policy, definition: Object.entries(policy.definition ?? {}) } : policy;
      throw new CheckFailed(flags.silent ? '' : lines.join('\n'), {
        details: { message, policies: policies.map(shown), operator_policies: operatorPolicies.map(shown) },
      });
    }
    const gap = await hiddenVhostsGap(this.cluster.api);
    if (gap !== undefined) throw gap;
    if (outputFormat === 'json') return value({ result: 'ok' });
    return flags.silent ? nothing : value('Cluster reported no policies that enable classic queue mirroring');
  }
}
