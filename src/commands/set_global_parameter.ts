import { putGlobalParameter } from '../api/parameters.ts';
import { withRefusalExitCode } from '../api/refusals.ts';
import { hasPassword, parseParameterValue, valueInBanner, withoutPasswords } from '../changes/links.ts';
import { setThroughStdin } from '../changes/secret-parameter.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { json, text } from '../cli/flags/input.ts';
import { nothing, type Result } from '../format/result.ts';
import { hideInJson, isSecretKey } from '../text/hide-secrets.ts';

export default class SetGlobalParameter extends BaseCommand<typeof SetGlobalParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Sets a global runtime parameter';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override args = { name: text('name of the parameter'), value: json('its value, as JSON') };
  static override examples = ['rabbitctl set_global_parameter cluster_tags \'{"region":"eu-west"}\''];

  override async banner(): Promise<string> {
    const { name, value } = this.args;
    const shown = await valueInBanner(hideInJson(value.text, name), () => this.version());
    return `Setting global runtime parameter "${name}" to "${shown}" ...`;
  }

  async run(): Promise<Result> {
    const { name, value } = this.args;
    const put = putGlobalParameter(this.cluster.api, name, parseParameterValue(value));
    try {
      await withRefusalExitCode(withoutPasswords(value.text, put));
    } catch (error) {
      if (!hasPassword(value.text) && !isSecretKey(name)) throw error;
      await setThroughStdin(this.context, SetGlobalParameter, { name, json: value.text }, error);
    }
    return nothing;
  }
}
