import { setTimeout as sleep } from 'node:timers/promises';
import { listNodes } from '../api/nodes.ts';
import { getListeners } from '../api/overview.ts';
import { type Banner, BaseCommand, type Needs } from '../cli/base-command.ts';
import { text } from '../cli/flags/input.ts';
import { hasBooted, listensForAmqp } from '../cluster/booted.ts';
import type { Cluster, Node } from '../cluster/cluster.ts';
import { isServerError } from '../cluster/fallback.ts';
import { CliError, DataError, Interrupted, NotOverHttp, TimedOut } from '../errors.ts';
import { nothing, type Result } from '../format/result.ts';
import { hasFeature } from '../versions/capabilities.ts';

const defaultTimeout = 300;

export default class AwaitOnlineNodes extends BaseCommand<typeof AwaitOnlineNodes> {
  static override readonly section = 'cluster_management';
  static override summary = 'Waits until the given number of cluster nodes are running';
  static override readonly tool = 'rabbitmqctl';
  static override needs: Needs = { via: 'http', tag: 'monitoring' };
  static override hasData = false;
  static override waits = true;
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
    const { node, cluster, args, settings, signal } = this.context;
    const deadline = Date.now() + (settings.timeout.value ?? defaultTimeout) * 1000;
    for (;;) {
      const members = await listMembersOrEmpty(node, cluster);
      const running = members.filter((member) => member.state === 'running').length;
      if (running >= Number(args.count)) return nothing;
      if (Date.now() >= deadline || members.length === 0) {
        const memberStates = members.map(({ name, state }) => (state === 'running' ? name : `${name} (${state})`));
        throw new TimedOut(`timed out while waiting. Not enough nodes joined ${node.name}'s cluster.`, {
          node: node.name,
          exitCode: 70,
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

interface MemberState {
  readonly name: string;
  readonly state: 'running' | 'booting' | 'down' | 'cannot list the members';
}

/** Lists the members. Returns [] if the node does not answer within the command's timeout. */
async function listMembersOrEmpty(node: Node, cluster: Cluster): Promise<readonly MemberState[]> {
  try {
    if ((await hasBooted(node)) === false) return [{ name: node.name, state: 'booting' }];
    const [rows, listeners] = await Promise.all([listNodes(node.api, ['name', 'running']), getListeners(node.api)]);
    // With Mnesia, a member counts as running while it still boots.
    const isBooting = async (name: string): Promise<boolean> => {
      if (name === node.name || listensForAmqp(listeners, name)) return false;
      const own = listeners.filter((one) => one.node === name);
      if (own.length > 0) return !own.some((one) => one.protocol === 'clustering');
      const isListed = listeners.length > 0;
      if (isListed && hasFeature((await node.version()).rabbitmq, 'listeners_only_after_boot')) return true;
      // On older versions, a peer may have deleted the entries of a running member, which then answers over HTTP.
      const [member] = await cluster.named([name]);
      return member !== undefined && (await hasBooted(member).catch((error) => ifNoAnswer(error, isListed))) === false;
    };
    return await Promise.all(
      rows.map(async ({ name = '', running }): Promise<MemberState> => {
        if (running !== true) return { name, state: 'down' };
        return { name, state: (await isBooting(name)) ? 'booting' : 'running' };
      }),
    );
  } catch (error) {
    if (error instanceof TimedOut) return [];
    // With Khepri, a node fails to list the members until a moment after AMQP has opened.
    if (isServerError(error)) return [{ name: node.name, state: 'cannot list the members' }];
    throw error;
  }
}

/** Without statistics only the member itself knows its listeners. If HTTP does not reach it, the node tool decides. */
function ifNoAnswer(error: unknown, hasStatistics: boolean): false {
  if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
  if (hasStatistics) return false;
  throw new NotOverHttp(`HTTP does not show whether every member has finished booting: ${error.message}`);
}
