import { deleteGlobalParameter } from '../api/parameters.ts';
import { noSuchParameter } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { ifExists } from '../cli/flags/scripts.ts';
import { nothing, type Result } from '../format/result.ts';

export default class ClearGlobalParameter extends BaseCommand<typeof ClearGlobalParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Removes a global runtime parameter';
  static override description =
    'Plugins that read the parameter lose that setting at once. To undo this, set it again with `set_global_parameter`; `list_global_parameters` shows its present value.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override risky = true;
  static override args = { name: text('name of the parameter') };
  static override flags = ifExists('parameter');
  static override examples = ['rabbitctl clear_global_parameter cluster_tags'];

  override banner(): Banner {
    return `Clearing global runtime parameter "${this.args.name}" ...`;
  }

  async run(): Promise<Result> {
    if (!(await deleteGlobalParameter(this.cluster.api, this.args.name))) throw noSuchParameter();
    return nothing;
  }
}
