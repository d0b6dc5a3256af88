import { checkCloseReason } from '../api/connections.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { connectionCloser } from '../cluster/connection-closer.ts';
import { NothingToRemove, NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { closingLosses } from '../losses/closing-losses.ts';
import type { Loss } from '../queues/loss.ts';

export default class CloseConnection extends BaseCommand<typeof CloseConnection> {
  static override readonly section = 'operations';
  static override summary = 'Closes a client connection by pid or name';
  static override description =
    "The client's unacknowledged messages are delivered again, and its exclusive queues are lost. The client may reconnect at once. `list_connections name user` shows the connections.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = {
    connection_pid: text('pid, as list_connections prints it, or the name of the connection'),
    explanation: text('reason sent to the client'),
  };
  static override flags = { ...ifExists(), ...allowMessageLoss };
  static override examples = ['rabbitctl close_connection "10.0.0.1:51234 -> 10.0.0.2:5672" "please reconnect"'];

  override banner(): Banner {
    return `Closing connection ${this.args.connection_pid}, reason: ${this.args.explanation}...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const connection = this.args.connection_pid;
    if (httpError === undefined) refusePid(connection);
    return closingLosses(this.context, ({ name, pid }) => connection === name || connection === pid, httpError);
  }

  async run(): Promise<Result> {
    const { connection_pid: connection, explanation } = this.args;
    refusePid(connection);
    checkCloseReason(explanation);
    const { rabbitmq } = await this.context.version();
    const close = connectionCloser(this.cluster, { rabbitmq, explanation, signal: this.context.signal });
    if (connection === '' || !(await close(connection)))
      throw new NothingToRemove(`there is no connection "${connection}", and it is not a valid pid`, { exitCode: 69 });
    return nothing;
  }
}

function refusePid(connection: string): void {
  if (/^<.*>$/.test(connection)) throw new NotOverHttp('HTTP does not support pids');
}
