import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, ownerSshTo } from '../cli/declaration/access.ts';
import { overrideFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { rollingArguments, rollingFlags } from '../cli/flags/rolling.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import type { Result } from '../format/result.ts';
import { rollingRestartSpec } from '../operations/rolling-restart/spec.ts';
import { rollingRestartOptions } from '../run-options/nodes.ts';
import { checkOptions } from '../runs/options/operation-flags.ts';
import { operation } from '../runs/runner/dispatch.ts';

export default class RollingRestart extends BaseCommand<typeof RollingRestart> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Restarts every node of a cluster, one by one: plan, run, status, resume, abort, history';
  static override description =
    'The clients of one node at a time are disconnected, and must connect to another node. Classic queues without a mirror are unavailable while their node is down. The run blocks if transient messages wait in them. `abort` returns the current node to service. `plan` names the queues at risk and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('every node', 'administrator'),
      ownerSshTo('every node'),
      'root and systemd for --put, --hook-stopped and --reboot',
    ],
  };
  static override guide = 'docs/restarts.md';
  static override args = rollingArguments;
  static override flags = {
    ...optionFlags(rollingRestartOptions),
    ...rollingFlags,
    ...timeoutFlag(rollingRestartSpec),
    ...overrideFlags(rollingRestartSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Show the plan, ask, and restart every node',
    'rabbitctl -C prod rolling-restart',
    '# Restart one node, without a question',
    'rabbitctl -C prod rolling-restart --nodes rabbit@mq2 --yes',
    '# Restart only the nodes whose settings or packages have changed',
    'rabbitctl -C prod rolling-restart --if-needed --yes',
    '# Install a file of settings on each node',
    'rabbitctl -C prod rolling-restart --put 50-limits.conf',
    '# Patch the operating system, and reboot each machine',
    `rabbitctl -C prod rolling-restart --hook-stopped "sh -c 'apt-get update && apt-get -y --with-new-pkgs upgrade'" --reboot`,
  ];

  override validate(): void {
    checkOptions(rollingRestartSpec, this.args.action, this.flags, () => rollingRestartSpec.options(this.flags, []));
  }

  async run(): Promise<Result> {
    return operation(rollingRestartSpec, this.context, () => rollingRestartSpec.options(this.flags, []));
  }
}
