import { existsSync } from 'node:fs';
import { BaseCommand, type Needs } from '../cli/base-command.ts';
import { httpTo, openPorts, ownerSshTo } from '../cli/declaration/access.ts';
import { clusterArguments, overrideFlags, runFlags, timeoutFlag } from '../cli/flags/operations.ts';
import { optionFlags } from '../cli/flags/run-flags.ts';
import { FileError } from '../errors.ts';
import type { Result } from '../format/result.ts';
import { runCreateCluster } from '../operations/create-cluster/entry.ts';
import { createClusterSpec } from '../operations/create-cluster/spec.ts';
import { createClusterOptions } from '../run-options/nodes.ts';
import { validateNodeInput } from '../runs/options/node-arguments.ts';

export default class CreateCluster extends BaseCommand<typeof CreateCluster> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Creates a cluster: checks the nodes, joins each to the first, and verifies that they see each other';
  static override description =
    'Resets every node but the first, which deletes their own data, and joins them to the first. The run blocks if one of them has queues, or users or virtual hosts that the first lacks, and changes no node if a check fails. `remove-node` takes a node out again. `plan` runs the checks and changes nothing.';
  static override needs: Needs = {
    via: 'cluster',
    tag: 'administrator',
    lines: [
      httpTo('the first node', 'administrator'),
      ownerSshTo('every node'),
      'the same RabbitMQ version installed and running on every node, or --install',
      openPorts,
    ],
  };
  static override guide = 'docs/nodes.md';
  static override args = clusterArguments;
  static override flags = {
    ...optionFlags(createClusterOptions),
    ...runFlags,
    ...timeoutFlag(createClusterSpec),
    ...overrideFlags(createClusterSpec),
  };
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    '# Check that three running nodes can form a cluster',
    'rabbitctl -C prod create-cluster plan rabbit@mq1 rabbit@mq2 rabbit@mq3',
    '# Join them with the Erlang cookie of mq1, and name the cluster',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --sync-cookie --name prod',
    '# Install RabbitMQ on bare machines first',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --install',
    '# Also import definitions, add an administrator and delete guest',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --definitions prod.json --admin ops --guest delete',
  ];

  override validate(): void {
    const { args, flags } = this;
    validateNodeInput(createClusterSpec, args.node, flags);
    for (const file of [flags.definitions, flags['admin-password-file'], flags['guest-password-file']]) {
      if (file !== undefined && !existsSync(file)) throw new FileError(`there is no file ${file}`, { exitCode: 66 });
    }
  }

  async run(): Promise<Result> {
    return runCreateCluster(this.context);
  }
}
