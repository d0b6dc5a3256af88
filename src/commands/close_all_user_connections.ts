import { inVhost, listUserConnections } from '../api/connections.ts';
import { mapNotFound } from '../api/refusals.ts';
import { checkVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { narrowingVhost, text } from '../cli/flags/input.ts';
import { allowMessageLoss } from '../cli/flags/scripts.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { closeConnections } from '../lists/client-connections.ts';
import { closingLosses } from '../losses/closing-losses.ts';
import type { Loss } from '../queues/loss.ts';

export default class CloseAllUserConnections extends BaseCommand<typeof CloseAllUserConnections> {
  static override readonly section = 'operations';
  static override summary = 'Closes all connections of a user';
  static override description =
    "The clients' unacknowledged messages are delivered again, and their exclusive queues are lost. The command stops if an auto-delete queue would lose waiting messages. Clients may reconnect at once. `list_connections user` shows who is connected.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = { username: text('name of the user'), explanation: text('reason sent to the clients') };
  static override flags = { vhost: narrowingVhost, ...allowMessageLoss };
  static override examples = ["rabbitctl close_all_user_connections alice 'the queue moved'"];

  override banner(): Banner {
    const where = this.flags.vhost === undefined ? '' : ` in vhost ${this.flags.vhost}`;
    return `Closing connections of user ${this.args.username}${where}, reason: ${this.args.explanation}...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const [{ username }, { vhost }] = [this.args, this.flags];
    return closingLosses(
      this.context,
      (one) => one.user === username && one.vhost === (vhost ?? one.vhost),
      httpError,
      vhost,
    );
  }

  async run(): Promise<Result> {
    const { signal, version } = this.context;
    const { username, explanation } = this.args;
    const { vhost } = this.flags;
    if (vhost !== undefined) await checkVhost(this.cluster.api, vhost);
    await closeConnections(this.cluster, {
      list: async () =>
        (await mapNotFound(listUserConnections(this.cluster.api, username), unsupportedError)).filter(inVhost(vhost)),
      rabbitmq: (await version()).rabbitmq,
      explanation,
      signal,
    });
    return nothing;
  }
}

const unsupportedError = () => new NotOverHttp('HTTP does not list the connections of a user before 3.10.8');
