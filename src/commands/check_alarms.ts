import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { CheckFailed } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { alarmLine } from '../status/cluster-status-format.ts';
import { getAlarms } from '../status/node-check.ts';

export default class CheckAlarms extends BaseCommand<typeof CheckAlarms> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when the node or its cluster has a resource alarm';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_alarms'];

  override banner(): Banner {
    return `Asking node ${this.node.name} to report any local resource alarms ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    const alarms = await getAlarms(node.api);
    if (alarms.length === 0) {
      if (outputFormat === 'json') return value({ result: 'ok' });
      return flags.silent ? nothing : value(`Node ${node.name} reported no alarms, local or clusterwide`);
    }
    const lines = (local: boolean) => alarms.filter((alarm) => (alarm.node === node.name) === local).map(alarmLine);
    throw new CheckFailed(flags.silent ? '' : alarms.map(alarmLine).join('\n'), {
      node: node.name,
      details: { local: lines(true), global: lines(false), message: `Node ${node.name} reported alarms` },
    });
  }
}
