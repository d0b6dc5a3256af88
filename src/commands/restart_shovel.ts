import { listShovels, restartShovel } from '../api/links.ts';
import { mapMissingRoute } from '../api/refusals.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text, vhost } from '../cli/flags/input.ts';
import { fallBackIfPluginDisabled } from '../cluster/fallback.ts';
import { CheckFailed, NotOverHttp } from '../errors.ts';
import { noOutput, nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class RestartShovel extends BaseCommand<typeof RestartShovel> {
  static override readonly section = 'plugin';
  static override summary = 'Restarts a dynamic shovel on the node; since 3.10, on any node';
  static override description =
    "The shovel's messages pause until it has reconnected, and unconfirmed ones can arrive twice. `shovel_status` shows its state.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator', readsFirst: true, plugin: 'rabbitmq_shovel' };
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override args = { name: text('name of the shovel') };
  static override flags = { vhost };
  static override examples = ['rabbitctl -n rabbit@mq1 restart_shovel orders'];

  override banner(): Banner {
    return `Restarting dynamic Shovel ${this.args.name} in virtual host ${this.flags.vhost} on node ${this.node.name}`;
  }

  async run(): Promise<Result> {
    const { node, args, flags, outputFormat } = this.context;
    const shovels = await fallBackIfPluginDisabled('rabbitmq_shovel_management', listShovels(node.api));
    const anywhere = hasFeature((await this.version()).rabbitmq, 'restart_shovel_of_any_node');
    const exists = shovels.some(
      (shovel) => shovel.name === args.name && shovel.vhost === flags.vhost && (anywhere || shovel.node === node.name),
    );
    if (!exists) {
      throw new CheckFailed(
        `Shovel with the given name was not found on the target node '${node.name}' and / or virtual host '${flags.vhost}'`,
        { node: node.name },
      );
    }
    await mapMissingRoute(
      restartShovel(node.api, flags.vhost, args.name),
      (cause) => new NotOverHttp('HTTP cannot restart shovels before RabbitMQ 3.8.10', { cause }),
    );
    return outputFormat === 'json' ? noOutput : nothing;
  }
}
