import { type Banner, ListCommand, type Needs } from '../cli/base-command.ts';
import { columnsOf, narrowingVhost, verbose } from '../cli/flags/input.ts';
import type { Result } from '../format/result.ts';
import { listPluginConnections } from '../lists/client-connections.ts';
import { mqttColumns } from '../lists/columns/clients.ts';
import { pickColumns, rowsOverHttp } from '../lists/rows-over-http.ts';

export default class ListMqttConnections extends ListCommand<typeof ListMqttConnections> {
  static override readonly section = 'plugin';
  static override summary = 'Lists MQTT connections';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring', plugin: 'rabbitmq_mqtt' };
  static override readonly formatter = 'table';
  static override args = { columns: columnsOf(Object.keys(mqttColumns), ['client_id', 'conn_name']) };
  static override flags = { vhost: narrowingVhost, verbose };
  static override examples = ['rabbitctl list_mqtt_connections'];

  override validate(): void {
    pickColumns(mqttColumns, this.args.columns);
  }

  override banner(): Banner {
    return 'Listing MQTT connections ...';
  }

  async run(): Promise<Result> {
    const { rabbitmq } = await this.version();
    const columns = this.flags.verbose ? Object.keys(mqttColumns) : this.args.columns;
    return rowsOverHttp(this.context, mqttColumns, columns, (fields) =>
      listPluginConnections(this.context, { plugin: 'rabbitmq_mqtt', protocol: 'MQTT' }, rabbitmq, fields),
    );
  }
}
