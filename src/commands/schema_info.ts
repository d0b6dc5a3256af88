import { NodeToolCommand } from '../cli/base-command.ts';
import { columnsOf } from '../cli/flags/input.ts';
import { pickColumns } from '../lists/rows-over-http.ts';

/** Mnesia's info keys of a table. */
const names = [
  'name snmp load_order active_replicas all_nodes attributes checkpoints disc_copies',
  'disc_only_copies external_copies frag_properties master_nodes ram_copies storage_properties',
  'subscribers user_properties cstruct local_content where_to_commit where_to_read access_mode',
  'cookie load_by_force load_node record_name size storage_type type where_to_write index arity',
  'majority memory commit_work where_to_wlock load_reason record_validation version wild_pattern',
  'index_info',
].flatMap((line) => line.split(' '));
const columns = Object.fromEntries(names.map((name) => [name, name]));

export default class SchemaInfo extends NodeToolCommand<typeof SchemaInfo> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the Mnesia tables';
  static override readonly tool = 'rabbitmqctl';
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = {
    columns: {
      ...columnsOf(names, ['name', 'cookie', 'active_replicas', 'user_properties']),
      description: 'columns: name, cookie, size, memory and others',
    },
  };
  static override examples = ['rabbitctl -n rabbit@mq1 schema_info'];

  override validate(): void {
    pickColumns(columns, this.args.columns);
  }
}
