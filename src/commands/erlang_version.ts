import type { ManagementApi } from '../api/management-api.ts';
import { getOverview } from '../api/overview.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { flag } from '../cli/flags/input.ts';
import { NotOverHttp } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class ErlangVersion extends BaseCommand<typeof ErlangVersion> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = "Shows the node's Erlang/OTP version";
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override flags = {
    details: flag('include Erlang build details'),
    offline: flag('show the version that the node tool uses; works while the node is down'),
  };
  static override examples = ['rabbitctl -n rabbit@mq1 erlang_version'];

  override banner(): Banner {
    return this.flags.offline
      ? 'CLI Erlang/OTP version ...'
      : `Asking node ${this.node.name} for its Erlang/OTP version...`;
  }

  async run(): Promise<Result> {
    const { node, flags, outputFormat } = this.context;
    if (flags.offline) throw new NotOverHttp('only the node tool can report its own Erlang version');
    const versionText = flags.details ? await getFullVersion(node.api) : `Erlang/OTP ${(await node.version()).erlang}`;
    return value(outputFormat === 'json' ? { result: 'ok', value: versionText } : versionText);
  }
}

const getFullVersion = async (api: ManagementApi): Promise<string> =>
  (await getOverview(api, ['erlang_full_version'])).erlang_full_version ?? '';
