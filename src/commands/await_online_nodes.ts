import { setTimeout as sleep } from 'node:timers/promises';
import type { ManagementApi } from '../api/management-api.js';
import { type ClusterNode, listNodes } from '../api/nodes.js';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.js';
import { text } from '../cli/flags/input.js';
import { DataError, TimedOut } from '../errors.js';
import { nothing, type Result } from '../format/result.js';

const defaultTimeout = 300;

export default class AwaitOnlineNodes extends BaseCommand<typeof AwaitOnlineNodes> {
  static override readonly section = 'cluster_management';
  static override summary = 'Waits until the given number of cluster nodes are running';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override hasData = false;
  static override readonly target = 'node';
  static override allNodes = true;
  // The command applies this timeout to the whole wait.
  static override timeout = defaultTimeout;
  static override args = { count: text('number of nodes, including the target node') };
  static override examples = ['rabbitctl await_online_nodes 3 --timeout 60'];

  override validate(): void {
    const { count } = this.args;
    if (!/^\+?\d+$/.test(count) || Number(count) === 0) {
      throw new DataError('Bad argument: Argument must be a positive integer');
    }
  }

  override banner(): Banner {
    return `Will wait for at least ${this.args.count} nodes to join the cluster of ${this.node.name}. Timeout: ${this.settings.timeout.value ?? defaultTimeout} seconds.`;
  }

  async run(): Promise<Result> {
    const { node, args, settings, signal } = this.context;
    const deadline = Date.now() + (settings.timeout.value ?? defaultTimeout) * 1000;
    for (;;) {
      const members = await listMembersOrEmpty(node.api);
      const running = members.filter((member) => member.running === true).length;
      if (running >= Number(args.count)) return nothing;
      if (Date.now() >= deadline || members.length === 0) {
        const memberStates = members.map(
          ({ name, running: isRunning }) => `${name}${isRunning === true ? '' : ' (down)'}`,
        );
        throw new TimedOut(`timed out while waiting. Not enough nodes joined ${node.name}'s cluster.`, {
          ...{ node: node.name, exitCode: 70 },
          hint:
            memberStates.length === 0
              ? 'The node did not answer in time.'
              : `${running} of ${args.count} running: ${memberStates.join(', ')}`,
        });
      }
      await sleep(Math.min(1000, Math.max(0, deadline - Date.now())), undefined, { signal });
    }
  }
}

/** Lists the members. Returns [] if the node does not answer within the command's timeout. */
async function listMembersOrEmpty(api: ManagementApi): Promise<readonly ClusterNode[]> {
  try {
    return await listNodes(api, ['name', 'running']);
  } catch (error) {
    if (error instanceof TimedOut) return [];
    throw error;
  }
}
