import { checkCloseReason } from '../api/connections.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { allowMessageLoss, ifExists } from '../cli/flags/scripts.ts';
import { connectionCloser } from '../cluster/connection-closer.ts';
import { NothingToRemove, NotOverHttp } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { connectionMeant } from '../lists/client-names.ts';
import { closingLosses } from '../losses/closing-losses.ts';
import type { Loss } from '../queues/loss.ts';

export default class CloseConnection extends BaseCommand<typeof CloseConnection> {
  static override readonly section = 'operations';
  static override summary = 'Closes a client connection by pid or name';
  static override description =
    "The client's unacknowledged messages are delivered again, and its exclusive queues are lost. The client may reconnect at once. `list_connections name connection_name user` shows the connections. A name that a client gave itself works only if no other connection has it. The broker lists such a name only after some seconds, so from 4.3 --if-exists waits 10 s for a name that it does not find.";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override args = {
    connection_pid: text('pid, name or connection_name, as list_connections prints them'),
    explanation: text('reason sent to the client'),
  };
  static override flags = { ...ifExists(), ...allowMessageLoss };
  static override examples = [
    'rabbitctl close_connection "10.0.0.1:51234 -> 10.0.0.2:5672" "please reconnect"',
    'rabbitctl close_connection payment-worker "please reconnect"',
  ];

  /** Looked up once, so that the losses are those of the connection that is closed. */
  #meant: string | undefined;

  override banner(): Banner {
    return `Closing connection ${this.args.connection_pid}, reason: ${this.args.explanation}...`;
  }

  override async sideEffects(httpError?: unknown): Promise<readonly Loss[]> {
    const connection = httpError === undefined ? await this.#name() : (this.#meant ?? this.args.connection_pid);
    return closingLosses(this.context, ({ name, pid }) => connection === name || connection === pid, httpError);
  }

  async run(): Promise<Result> {
    const { explanation } = this.args;
    checkCloseReason(explanation);
    const connection = await this.#name();
    const { rabbitmq } = await this.context.version();
    const close = connectionCloser(this.cluster, { rabbitmq, explanation, signal: this.context.signal });
    if (connection === '' || !(await close(connection)))
      throw new NothingToRemove(`there is no connection "${connection}", and it is not a valid pid`, { exitCode: 69 });
    return nothing;
  }

  async #name(): Promise<string> {
    const typed = this.args.connection_pid;
    if (/^<.*>$/.test(typed)) throw new NotOverHttp('HTTP does not support pids');
    this.#meant ??= await connectionMeant(this.context, typed, this.flags['if-exists']);
    return this.#meant;
  }
}
