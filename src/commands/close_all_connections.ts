import { listClientConnections } from '../api/connections.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag, integer, milliseconds, overriddenBy, text, vhost } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { okValue } from '../cli/printing/ok-value.ts';
import { DataError, NotOverHttp, UsageError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { closeConnections } from '../lists/client-connections.ts';
import { closingLosses } from '../losses/closing-losses.ts';
import type { Loss } from '../queues/loss.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CloseAllConnections extends BaseCommand<typeof CloseAllConnections> {
  static override readonly section = 'operations';
  static override summary = 'Closes all client connections to a virtual host or a node';
  static override description =
    "The clients' unacknowledged messages are delivered again, and their exclusive queues are lost. The command stops if an auto-delete queue would lose waiting messages. Clients may reconnect at once. `list_connections` shows who is connected.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { explanation: text('reason sent to the clients') };
  static override flags = {
    vhost: overriddenBy('global', vhost),
    global: flag('close connections to the node in all virtual hosts'),
    limit: overriddenBy('global', integer('maximum to close in the virtual host; 0 means all', 0)),
    'per-connection-delay': milliseconds('milliseconds to wait after each connection', 0),
    ...allowMessageLoss,
  };
  static override examples = ['rabbitctl close_all_connections -p shop --limit 100 "moving to another cluster"'];

  override validate(): void {
    for (const name of ['limit', 'per-connection-delay'] as const) {
      if (this.flags[name] < 0) throw new DataError(`--${name} must not be negative`);
    }
  }

  override async banner(): Promise<Banner> {
    const { explanation } = this.args;
    const { global, limit, vhost } = this.flags;
    if (global) {
      const { name } = await this.cluster.target();
      return `Closing all connections to node ${name} (across all vhosts), reason: ${explanation}...`;
    }
    return `Closing ${limit === 0 ? 'all' : limit} connections in vhost ${vhost}, reason: ${explanation}...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const { global, vhost } = this.flags;
    const target = global ? (await this.cluster.target()).name : undefined;
    return closingLosses(
      this.context,
      (client) => (global ? client.node === target : client.vhost === vhost),
      httpError,
      global ? undefined : vhost,
    );
  }

  async run(): Promise<Result> {
    const { cluster, settings, args, flags, version, note } = this.context;
    if (flags.global && settings.nodes.length > 1 && !settings.nodeGiven)
      throw new UsageError('--global applies to one node, but no node was given', {
        hint: 'Specify the node with -n.',
      });
    const { rabbitmq } = await version();
    if (!hasFeature(rabbitmq, 'connections_listed_at_once')) {
      if (!settings.apiOnly.value) throw new NotOverHttp('HTTP does not list new connections immediately');
      note('HTTP does not list connections opened in the last few seconds: they stay open.');
    }
    const target = flags.global ? (await cluster.target()).name : undefined;
    const closed = await closeConnections(cluster, {
      list: async () => {
        const all = await listClientConnections(cluster.api);
        if (target !== undefined) return all.filter(({ node }) => node === target);
        return all.filter(({ vhost }) => vhost === flags.vhost).slice(0, flags.limit || undefined);
      },
      rabbitmq,
      explanation: args.explanation,
      signal: this.context.signal,
      delay: flags['per-connection-delay'],
    });
    return okValue(this.context, `Closed ${closed} connections`);
  }
}
