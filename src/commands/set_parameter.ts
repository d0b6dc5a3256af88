import type { JsonCommandArgument } from '../api/json.ts';
import { putParameter } from '../api/parameters.ts';
import { mapNotFound, noSuchVhost, withRefusalExitCode } from '../api/refusals.ts';
import { hasPassword, parseParameterValue, valueInBanner, withoutPasswords } from '../changes/links.ts';
import { lossesOfParameter, unlessInvalid } from '../changes/policy-writes.ts';
import { setThroughStdin } from '../changes/secret-parameter.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { evaluateOnAnyNode } from '../cli/fallback/evaluate.ts';
import { json, jsonText, text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { fallBackIfForbidden } from '../cluster/fallback.ts';
import { nothing, type Result } from '../format/result.ts';
import type { Loss } from '../queues/loss.ts';
import { hideInJson } from '../text/hide-secrets.ts';
import { readText } from '../text/text-lines.ts';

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
  static override flags = { vhost, ...allowMessageLoss };
  static override examples = [
    'rabbitctl set_parameter federation-upstream west \'{"uri":"amqps://west.example.com"}\'',
    'rabbitctl set_parameter shovel west - < shovel.json',
  ];

  #stdin: Promise<JsonCommandArgument> | undefined;

  override async banner(): Promise<string> {
    const { args, flags } = this;
    const shown = await valueInBanner(hideInJson(args.value.text), () => this.version());
    const value = args.value.text === '-' ? 'the value on stdin' : `"${shown}"`;
    return `Setting runtime parameter "${args.name}" for component "${args.component_name}" to ${value} in vhost "${flags.vhost}" ...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const given = await this.#given();
    const parameter = unlessInvalid(() => this.#parameter(given));
    if (parameter === undefined) return [];
    if (parameter.component !== 'shovel') return lossesOfParameter(this.context, parameter, httpError);
    const { shovelLosses } = await import('../queues/rules/shovel-losses.ts');
    const evaluate = (expression: string) => evaluateOnAnyNode(this.context, { expression, httpError, isQuick: true });
    return shovelLosses(this.cluster, parameter.vhost, parameter, httpError === undefined ? {} : { evaluate });
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const given = await this.#given();
    const parameter = this.#parameter(given);
    try {
      const put = withoutPasswords(given.text, putParameter(api, parameter));
      await withRefusalExitCode(mapNotFound(fallBackIfForbidden(api, put), noSuchVhost(parameter.vhost)));
    } catch (error) {
      if (!this.#needsStdin) throw error;
      await setThroughStdin(
        this.context,
        SetParameter,
        { place: parameter, name: parameter.name, json: given.text },
        error,
      );
    }
    return nothing;
  }

  get #needsStdin(): boolean {
    const { text: typed } = this.args.value;
    return typed === '-' || hasPassword(typed);
  }

  async #given(): Promise<JsonCommandArgument> {
    if (this.args.value.text !== '-') return this.args.value;
    this.#stdin ??= readText(this.context.stdin(), { name: 'stdin' }).then((read) => jsonText(read, 'stdin'));
    return this.#stdin;
  }

  #parameter(given: JsonCommandArgument) {
    const { component_name: component, name } = this.args;
    return { component, vhost: this.flags.vhost, name, value: parseParameterValue(given) };
  }
}
