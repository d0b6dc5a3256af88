import { deleteParameter } from '../api/parameters.ts';
import { mapNotFound, noSuchParameter } from '../api/refusals.ts';
import { lossesOfParameter } from '../changes/policy-writes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';

export default class ClearParameter extends BaseCommand<typeof ClearParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Removes a runtime parameter of a virtual host';
  static override description =
    'If the parameter is a shovel or a federation upstream, its messages stop flowing, and a federation link can delete its upstream queue with the waiting messages. To set it again, you need its value, which `list_parameters` shows.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override risky = true;
  static override args = {
    component_name: text('component: shovel, federation-upstream, …'),
    name: text('name of the parameter'),
  };
  static override flags = { vhost, ...ifExists('parameter'), ...allowMessageLoss };
  static override examples = ['rabbitctl clear_parameter federation-upstream west'];

  override banner(): Banner {
    return `Clearing runtime parameter "${this.args.name}" for component "${this.args.component_name}" on vhost "${this.flags.vhost}" ...`;
  }

  override sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { component_name: component, name } = this.args;
    return lossesOfParameter(this.context, { component, vhost: this.flags.vhost, name }, httpError);
  }

  async run(): Promise<Result> {
    const { component_name: component, name } = this.args;
    const { vhost } = this.flags;
    await mapNotFound(deleteParameter(this.cluster.api, { component, vhost, name }), noSuchParameter);
    return nothing;
  }
}
