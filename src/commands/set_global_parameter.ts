import { putGlobalParameter } from '../api/parameters.js';
import { withRefusalExitCode } from '../api/refusals.js';
import { BaseCommand, type Needs } from '../cli/base-command.js';
import { json, text } from '../cli/flags/input.js';
import { hideInToolOutput, parseParameterValue, valueInBanner } from '../cli/support/links.js';
import { nothing, type Result } from '../format/result.js';
import { hideInJson } from '../text/hide-secrets.js';

export default class SetGlobalParameter extends BaseCommand<typeof SetGlobalParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Sets a global runtime parameter';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override args = { name: text('name of the parameter'), value: json('its value, as JSON') };
  static override examples = ['rabbitctl set_global_parameter cluster_tags \'{"region":"eu-west"}\''];

  override async banner(): Promise<string> {
    return this.#banner(await valueInBanner(hideInJson(this.args.value.text, this.args.name), () => this.version()));
  }

  #banner(shown: string): string {
    return `Setting global runtime parameter "${this.args.name}" to "${shown}" ...`;
  }

  async run(): Promise<Result> {
    const value = parseParameterValue(this.args.value);
    await withRefusalExitCode(putGlobalParameter(this.cluster.api, this.args.name, value));
    return nothing;
  }

  override fallback(): Result {
    const { name, value } = this.args;
    const shown = hideInJson(value.text, name);
    return shown === value.text ? this.nodeTool() : hideInToolOutput(this.nodeTool(), this.#banner(shown));
  }
}
