import { putParameter } from '../api/parameters.js';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../api/refusals.js';
import { BaseCommand, type Needs } from '../cli/base-command.js';
import { json, jsonText, text, vhost } from '../cli/flags/input.js';
import { fallbackReason } from '../cli/node-tool.js';
import { erlangBinary, evaluateOnAnyNode } from '../cli/support/evaluate.js';
import {
  hasPassword,
  hideInToolOutput,
  parseParameterValue,
  valueInBanner,
  withoutPasswords,
} from '../cli/support/links.js';
import { confirmParameterWrite } from '../cli/support/policy-writes.js';
import { fallBackIfForbidden } from '../cluster/fallback.js';
import { toolNotice } from '../cluster/tool-notice.js';
import { DataError } from '../errors.js';
import { nothing, type Result } from '../format/result.js';
import { hideInJson } from '../text/hide-secrets.js';
import { readText } from '../text/text-lines.js';

export default class SetParameter extends BaseCommand<typeof SetParameter> {
  static override readonly section = 'parameters';
  static override summary = 'Sets a runtime parameter of a virtual host: a shovel, a federation upstream, limits …';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'policymaker' };
  static override hasData = false;
  static override args = {
    component_name: text('component: shovel, federation-upstream, …'),
    name: text('name of the parameter'),
    value: json('its value, as JSON; - reads it from stdin'),
  };
  static override flags = { vhost };
  static override examples = [
    'rabbitctl set_parameter federation-upstream west \'{"uri":"amqps://west.example.com"}\'',
    'rabbitctl set_parameter shovel west - < shovel.json',
  ];

  override async banner(): Promise<string> {
    return this.#banner(await valueInBanner(hideInJson(this.args.value.text), () => this.version()));
  }

  #banner(shown: string): string {
    const { args, flags } = this;
    const value = args.value.text === '-' ? 'the value on stdin' : `"${shown}"`;
    return `Setting runtime parameter "${args.name}" for component "${args.component_name}" to ${value} in vhost "${flags.vhost}" ...`;
  }

  async run(): Promise<Result> {
    const { cluster, settings, flags, stdin, note } = this.context;
    const { component_name: component, name, value: typed } = this.args;
    const given = typed.text === '-' ? jsonText(await readText(stdin(), { name: 'stdin' }), 'stdin') : typed;
    const parameter = { component, vhost: flags.vhost, name, value: parseParameterValue(given) };
    await confirmParameterWrite(this.context, parameter);
    try {
      const put = withoutPasswords(given.text, putParameter(cluster.api, parameter));
      await withRefusalExitCode(mapNotFound(fallBackIfForbidden(cluster.api, put), noSuchVhost(flags.vhost)));
    } catch (error) {
      const reason = fallbackReason(error, SetParameter, settings.apiOnly.value);
      if (reason === undefined || given === typed) throw error;
      note(toolNotice('rabbitmqctl', reason));
      await withoutPasswords(given.text, this.#setThroughStdin(given.text, error));
    }
    return nothing;
  }

  /** A typed value stays an argument: `eval` needs wider sudo rights, and not every installation lets it read stdin. */
  override fallback(): Result {
    if (!hasPassword(this.args.value.text)) return this.nodeTool();
    this.context.note(
      "Warning: ps and the sudo log on the node's machine can show the password. To avoid this, write - and pass the value on stdin.",
    );
    return hideInToolOutput(this.nodeTool(), this.#banner(hideInJson(this.args.value.text)));
  }

  /** The node tool's set_parameter takes the value only in argv, which ps shows and sudo logs. This calls the same function. */
  async #setThroughStdin(value: string, httpError: unknown): Promise<void> {
    const { args, flags } = this;
    const words = [flags.vhost, args.component_name, args.name, value, 'rmq-cli'].map(erlangBinary);
    const expression = `
      case catch (rabbit_vhost:exists(${words[0]}) andalso rabbit_runtime_parameters:parse_set(${words.join(', ')})) of
        ok -> ok;
        false -> no_such_vhost;
        {error_string, Reason} -> {refused, base64:encode(unicode:characters_to_binary(Reason))};
        _ -> crashed
      end`;
    const answer = await evaluateOnAnyNode(this.context, { expression, isSecret: true, httpError });
    if (/^ok$/m.test(answer)) return;
    if (/^no_such_vhost$/m.test(answer)) throw noSuchVhost(flags.vhost)();
    const reason = Buffer.from(/\{refused,\s*<<"(.*)">>/s.exec(answer)?.[1] ?? '', 'base64')
      .toString()
      .trim();
    throw new DataError(reason || `the node cannot use this value for component "${args.component_name}"`, {
      exitCode: 69,
    });
  }
}
