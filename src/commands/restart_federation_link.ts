import { listFederationLinks, restartFederationLink } from '../api/links.ts';
import { mapMissingRoute } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { fallBackIfPluginDisabled } from '../cluster/fallback.ts';
import { CheckFailed, NotOverHttp } from '../errors.ts';
import { noOutput, nothing, type Result } from '../format/result.ts';

export default class RestartFederationLink extends BaseCommand<typeof RestartFederationLink> {
  static override readonly section = 'plugin';
  static override summary = 'Restarts a federation link of the node';
  static override description =
    "The link's messages pause until it has reconnected, and some can arrive twice. Unless its upstream has resource-cleanup-mode never, a link of an exchange can delete its upstream queue with the waiting messages. `federation_status` shows the links and their ids.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true, plugin: 'rabbitmq_federation' };
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override args = { link_id: text('id of the link, as federation_status shows it') };
  static override examples = ['rabbitctl -n rabbit@mq1 restart_federation_link 8e1f7a2b'];

  override banner(): Banner {
    return `Restarting federation link ${this.args.link_id} on node ${this.node.name}`;
  }

  async run(): Promise<Result> {
    const { node, args, outputFormat } = this.context;
    const links = await fallBackIfPluginDisabled('rabbitmq_federation_management', listFederationLinks(node.api));
    const link = links.find(({ id, node: runsOn }) => id === args.link_id && runsOn === node.name);
    if (link === undefined) {
      const others = links.filter(({ id }) => id === args.link_id).map(({ node: runsOn = '' }) => runsOn);
      throw new CheckFailed('Link with the given ID was not found', {
        node: node.name,
        ...(others.length > 0 && { hint: `It runs on ${others.join(', ')}.` }),
      });
    }
    await mapMissingRoute(
      restartFederationLink(node.api, link),
      (cause) => new NotOverHttp('HTTP cannot restart federation links before RabbitMQ 3.8.10', { cause }),
    );
    return outputFormat === 'json' ? noOutput : nothing;
  }
}
