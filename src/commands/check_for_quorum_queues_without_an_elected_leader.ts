import { path } from '../api/management-api.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { checksAllQueues } from '../cli/declaration/access.ts';
import { flag, overriddenBy, text, vhost } from '../cli/flags/input.ts';
import { wholeHealthCheck } from '../cluster/visibility.ts';
import { NotOverHttp } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import { endangeredQueuesError } from '../status/node-check.ts';

export default class CheckForQuorumQueuesWithoutAnElectedLeader extends BaseCommand<
  typeof CheckForQuorumQueuesWithoutAnElectedLeader
> {
  static override readonly section = 'observability_and_health_checks';
  static override summary = 'Fails when a quorum queue has no responsive leader; since 4.0.8';
  static override description = `${checksAllQueues} This applies only to --across-all-vhosts.`;
  static override readonly tool = 'rabbitmq-diagnostics';
  static override needs: Needs = { via: 'http', tag: 'management' };
  static override hasData = false;
  static override repeatable = true;
  static override readonly target = 'node';
  static override allNodes = true;
  static override args = { pattern: text('regular expression for queue names') };
  static override flags = {
    vhost: overriddenBy('across-all-vhosts', vhost),
    'across-all-vhosts': flag('check all virtual hosts'),
  };
  static override examples = ["rabbitctl check_for_quorum_queues_without_an_elected_leader --across-all-vhosts '.*'"];

  override banner(): Banner {
    return `Checking leader replicas of quorum queues matching '${this.args.pattern}' in ${this.flags['across-all-vhosts'] ? 'all vhosts' : `vhost ${this.flags.vhost}`} ...`;
  }

  async run(): Promise<Result> {
    const { node, args, flags, outputFormat } = this.context;
    const verdict = await wholeHealthCheck(
      node.api,
      flags['across-all-vhosts']
        ? path`health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/${args.pattern}`
        : path`health/checks/quorum-queues-without-elected-leaders/vhost/${flags.vhost}/pattern/${args.pattern}`,
    );
    // An unknown virtual host also gives a 404.
    if (verdict === undefined) throw new NotOverHttp('HTTP cannot check the leaders in that virtual host');
    // Unlike the other checks, this one is also silent with -q.
    const isQuiet = flags.silent || flags.quiet;
    if (!verdict.ok) {
      throw endangeredQueuesError(node, verdict, {
        effect: 'does not have an elected leader replica or the replica was unresponsive',
        message: `Node ${node.name} reported quorum queues with a missing (not elected) or unresponsive leader replica`,
        silent: isQuiet,
      });
    }
    const message = `Node ${node.name} reported all quorum queue as having responsive leader replicas`;
    if (outputFormat === 'json') return value({ result: 'ok', message });
    return isQuiet ? nothing : value(message);
  }
}
