import { BaseCommand } from '../cli/base-command.js';
import { columnsOf, verbose } from '../cli/input.js';
import { pickColumns } from '../cli/rows-over-http.js';
import { onlyOnNodeColumns } from '../cluster/columns/http-column.js';
import { NotOverHttp } from '../errors.js';
import type { Result } from '../format/result.js';

const columns = {
  ...onlyOnNodeColumns(
    'pid',
    'auth_mechanism',
    'host',
    'frame_max',
    'timeout',
    'user',
    'state',
    'recv_oct',
    'recv_cnt',
  ),
  ...onlyOnNodeColumns('send_oct', 'send_cnt', 'ssl', 'ssl_protocol', 'ssl_key_exchange', 'ssl_cipher', 'ssl_hash'),
  ...onlyOnNodeColumns('peer_cert_issuer', 'peer_cert_subject', 'peer_cert_validity', 'node'),
};

export default class ListAmqp10Connections extends BaseCommand<typeof ListAmqp10Connections> {
  static override readonly section = 'plugin';
  static override summary = 'Lists AMQP 1.0 connections on RabbitMQ 3; on 4.0 or later use list_connections';
  static override readonly tool = 'rabbitmqctl';
  static override repeatable = true;
  static override args = { columns: columnsOf(Object.keys(columns), ['pid']) };
  static override flags = { verbose };
  static override examples = ['rabbitctl list_amqp10_connections'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }

  async run(): Promise<Result> {
    throw new NotOverHttp('HTTP does not provide the AMQP 1.0 connection details that the node tool prints');
  }
}
