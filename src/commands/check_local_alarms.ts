import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { CheckFailed } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { alarmLine } from '../status/cluster-status-format.ts';
import { getAlarms } from '../status/node-check.ts';
import { hasFeature } from '../versions/capabilities.ts';

export default class CheckLocalAlarms extends BaseCommand<typeof CheckLocalAlarms> {
  static override readonly section = 'deprecated';
  static override summary = 'Fails when the node itself has a resource alarm';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override examples = ['rabbitctl -n rabbit@mq1 check_local_alarms'];

  override async banner(): Promise<Banner> {
    return hasFeature((await this.version()).rabbitmq, 'local_alarms_check')
      ? `Asking node ${this.node.name} to report any local resource alarms ...`
      : 'This command is DEPRECATED and is a no-op. It will be removed in a future version.';
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    // In versions where the check is a no-op, let the node tool report that.
    if (!hasFeature((await this.version()).rabbitmq, 'local_alarms_check')) return this.nodeTool();
    const alarms = (await getAlarms(node.api)).filter((alarm) => alarm.node === node.name);
    if (alarms.length === 0) {
      if (outputFormat === 'json') return value({ result: 'ok' });
      return flags.silent ? nothing : value(`Node ${node.name} reported no local alarms`);
    }
    throw new CheckFailed(flags.silent ? '' : alarms.map(alarmLine).join('\n'), {
      node: node.name,
      details: { local: alarms.map(alarmLine), message: `Node ${node.name} reported local alarms` },
    });
  }
}
