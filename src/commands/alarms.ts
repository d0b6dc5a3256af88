import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { type Result, value } from '../format/result.ts';
import { alarmLine } from '../status/cluster-status-format.ts';
import { getAlarms } from '../status/node-check.ts';

export default class Alarms extends BaseCommand<typeof Alarms> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Lists the resource alarms of the node and its cluster';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 alarms'];

  override banner(): Banner {
    return `Asking node ${this.node.name} to report any known resource alarms ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat } = this.context;
    const alarms = await getAlarms(node.api);
    const lines = (local: boolean) => alarms.filter((alarm) => (alarm.node === node.name) === local).map(alarmLine);
    if (outputFormat === 'json') {
      if (alarms.length === 0) return value({ result: 'ok', node: node.name, alarms: [] });
      const message = `Node ${node.name} reported alarms`;
      return value({ result: 'ok', local: lines(true), global: lines(false), message });
    }
    if (alarms.length === 0) return value(`Node ${node.name} reported no alarms, local or clusterwide`);
    return value(alarms.map(alarmLine).join('\n'));
  }
}
