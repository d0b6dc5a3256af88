import { parseJson } from '../api/json.js';
import { mapNotFound } from '../api/not-found.js';
import { putParameter } from '../api/parameters.js';
import { noSuchVhost, withRefusalExitCode } from '../api/rabbitmqctl-errors.js';
import { type Banner, BaseCommand } from '../cli/base-command.js';
import { json, text, vhost } from '../cli/input.js';
import { fallBackIfForbidden } from '../cluster/fallback.js';
import { nothing, type Result } from '../format/result.js';

export default class SetParameter extends BaseCommand<typeof SetParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Sets a runtime parameter of a virtual host: a shovel, a federation upstream, limits …';
  static override readonly tool = 'rabbitmqctl';
  static override args = {
    component_name: text('component: shovel, federation-upstream, …'),
    name: text('name of the parameter'),
    value: json('its value, as JSON'),
  };
  static override flags = { vhost };
  static override examples = [
    'rabbitctl set_parameter federation-upstream west \'{"uri":"amqps://west.example.com"}\'',
  ];

  override banner(): Banner {
    const { args, flags } = this;
    return `Setting runtime parameter "${args.name}" for component "${args.component_name}" to "${args.value.text}" in vhost "${flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { component_name: component, name, value: typed } = this.args;
    const { vhost } = this.flags;
    const value = typed.parse((text) => parseJson(text, true));
    const put = fallBackIfForbidden(
      this.cluster.api,
      putParameter(this.cluster.api, { component, vhost, name, value }),
    );
    await withRefusalExitCode(mapNotFound(put, noSuchVhost(vhost)));
    return nothing;
  }
}
