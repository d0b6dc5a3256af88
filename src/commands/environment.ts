import { getEffectiveConfiguration } from '../api/nodes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { NotFound, NotOverHttp, PartlyOverHttp } from '../errors.ts';
import { parseErlang } from '../format/erlang/parse.ts';
import { charlistsAsText } from '../format/json-value.ts';
import { type Result, value } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class Environment extends BaseCommand<typeof Environment> {
  static override readonly section = 'configuration';
  static override summary = 'Shows the configuration of every application of the node, as Erlang terms';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 environment'];

  override banner(): Banner {
    return `Application environment of node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, settings } = this.context;
    // The order in which Erlang prints map keys differs between virtual machines.
    if (outputFormat !== 'json' && !settings.apiOnly.value)
      throw new PartlyOverHttp('HTTP returns map keys in a different order');
    const text = await getEffectiveConfiguration(node.api).catch((cause: unknown) => {
      throw cause instanceof NotFound
        ? new NotOverHttp('this version does not report its configuration over HTTP', { cause })
        : cause;
    });
    const term = parseErlang(text);
    if (this.flags.output !== undefined) return value(term);
    const asText = outputFormat === 'json' && hasFeature((await this.version()).rabbitmq, 'charlists_are_text_in_json');
    return value(asText ? charlistsAsText(term) : term);
  }
}
