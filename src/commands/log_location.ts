import { listNodes } from '../api/nodes.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { NotOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class LogLocation extends BaseCommand<typeof LogLocation> {
  static override readonly section = 'configuration';
  static override summary = 'Shows where the node writes its logs';
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { all: flag('every log, not only the default one', 'a') };
  static override examples = ['rabbitctl -n rabbit@mq1 log_location'];

  override banner(): Banner {
    return `Log file location(s) on node ${this.node.name} ...`;
  }

  async run(): Promise<Result> {
    const { node, outputFormat, flags } = this.context;
    const nodes = await listNodes(node.api, ['name', 'log_files']);
    const files = nodes.find(({ name }) => name === node.name)?.log_files ?? [];
    // HTTP lists no log files until the first statistics are collected.
    if (files.length === 0) throw new NotOverHttp('HTTP does not report the log files yet');
    const paths = flags.all ? files : files.slice(0, 1);
    if (outputFormat === 'json') return value({ result: 'ok', node_name: node.name, paths });
    return value(paths.join('\n'));
  }
}
