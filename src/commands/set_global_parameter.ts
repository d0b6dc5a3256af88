import { parseJson } from '../api/json.js';
import { putGlobalParameter } from '../api/parameters.js';
import { withRefusalExitCode } from '../api/refusals.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { json, text } from '../cli/flags/input.js';
import { nothing, type Result } from '../format/result.js';

export default class SetGlobalParameter extends BaseCommand<typeof SetGlobalParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Sets a global runtime parameter';
  static override readonly tool = 'rabbitmqctl';
  static override args = { name: text('name of the parameter'), value: json('its value, as JSON') };
  static override examples = ['rabbitctl set_global_parameter cluster_tags \'{"region":"eu-west"}\''];

  override banner(): Banner {
    return `Setting global runtime parameter "${this.args.name}" to "${this.args.value.text}" ...`;
  }

  async run(): Promise<Result> {
    const value = this.args.value.parse((typed) => parseJson(typed, true));
    await withRefusalExitCode(putGlobalParameter(this.cluster.api, this.args.name, value));
    return nothing;
  }
}
