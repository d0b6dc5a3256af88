import { getOverview } from '../api/overview.ts';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { onManyNodes } from '../cli/declaration/many-nodes.ts';
import { flag, rabbitctlOnly } from '../cli/flags/input.ts';
import { type ClientVersion, clientVersion } from '../cli/process/program.ts';
import { UsageError } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class Version extends BaseCommand<typeof Version> {
  static override readonly section = 'help';
  static override summary = "Shows the node's RabbitMQ version; with --client, rabbitctl's version, commit and build";
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = { client: rabbitctlOnly(flag('show the version of rabbitctl itself')) };
  static override examples = ['rabbitctl -n rabbit@mq1 version'];

  override withoutSettings(): boolean {
    return this.flags.client;
  }

  override validate(): void {
    if (this.flags.client && onManyNodes({ allNodes: true }, this.flags))
      throw new UsageError('--client applies to this machine and cannot be combined with --all-nodes or --nodes');
  }

  // If HTTP does not answer, the node tool reports its own version: that of the installed package.
  async run(): Promise<Result> {
    const { node, flags, outputFormat } = this.context;
    if (flags.client) return clientVersionResult(await clientVersion(), outputFormat);
    const { rabbitmq_version: rabbitmq = '' } = await getOverview(node.api);
    if (flags.formatter === 'csv') return { kind: 'rows', columns: ['version'], rows: [[rabbitmq]], streamed: true };
    return value(outputFormat === 'json' ? { node: node.name, result: 'ok', value: { version: rabbitmq } } : rabbitmq);
  }
}

/** The first line contains only the version, for scripts. */
const clientVersionResult = ({ version, commit, build }: ClientVersion, outputFormat: string): Result =>
  outputFormat === 'text'
    ? value([version, `commit: ${commit}`, `build: ${build}`])
    : value({ version, commit, build });
