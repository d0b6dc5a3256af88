import { mapNotFound } from '../api/refusals.ts';
import { getVhost, startVhost } from '../api/vhosts.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { vhost } from '../cli/flags/input.ts';
import { Unavailable } from '../errors.ts';
import { type Result, value } from '../format/result.ts';

export default class RestartVhost extends BaseCommand<typeof RestartVhost> {
  static override readonly section = 'virtual_hosts';
  static override summary = 'Restarts a virtual host on a node where it has failed';
  static override description =
    'The virtual host recovers its queues from disk, and clients can then connect to it on that node again. A virtual host that runs is left alone. `check_virtual_hosts` names those that have failed.';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'administrator' };
  static override hasData = false;
  static override risky = true;
  static override readonly target = 'node';
  static override flags = { vhost };
  static override examples = ['rabbitctl -n rabbit@mq1 restart_vhost -p shop'];

  override banner(): Banner {
    return `Trying to restart vhost '${this.flags.vhost}' on node '${this.node.name}' ...`;
  }

  async run(): Promise<Result> {
    const { api } = this.cluster;
    const { name: node } = this.node;
    const { vhost } = this.flags;
    // The response to a start request does not show whether the virtual host was already running.
    const { cluster_state: states = {} } = await mapNotFound(getVhost(api, vhost), (cause) => {
      // Exit code 70 with every formatter: rabbitmqctl treats this as a failed start.
      return new Unavailable(`Virtual host '${vhost}' does not exist`, { exitCode: 70, reached: true, cause });
    });
    if (states[node] === 'running') return value(`Vhost '${vhost}' is already running on node '${node}'`);
    await startVhost(api, vhost, node);
    return value(`Successfully restarted vhost '${vhost}' on node '${node}'`);
  }
}
