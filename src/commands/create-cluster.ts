import { existsSync } from 'node:fs';
import { BaseCommand, type Needs } from '../cli/base-command.js';
import { clusterArguments, createClusterFlags } from '../cli/flags/operations.js';
import { httpTo, openPorts, ownerSshTo } from '../cli/support/access.js';
import { FileError } from '../errors.js';
import type { Result } from '../format/result.js';
import { validateNodeInput } from '../runs/options/node-arguments.js';

export default class CreateCluster extends BaseCommand<typeof CreateCluster> {
  static override readonly section = 'whole_cluster';
  static override summary =
    'Creates a cluster: checks the nodes, joins each to the first, and verifies that they see each other';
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
  static override guide = 'docs/cluster-operations.md';
  static override args = clusterArguments;
  static override flags = createClusterFlags;
  static override stopsGracefully = true;
  // Per request: a machine that lost power never answers, and other nodes must then be asked.
  static override timeout = 30;
  static override readonly formatter = 'table';
  static override examples = [
    'rabbitctl -C prod create-cluster plan rabbit@mq1 rabbit@mq2 rabbit@mq3',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --sync-cookie --name prod',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --install',
    'rabbitctl -C prod create-cluster mq1 mq2 mq3 --definitions prod.json --admin ops --guest delete',
  ];

  override validate(): void {
    const { args, flags } = this;
    validateNodeInput('create-cluster', args.node, flags);
    for (const file of [flags.definitions, flags['admin-password-file'], flags['guest-password-file']]) {
      if (file !== undefined && !existsSync(file)) throw new FileError(`there is no file ${file}`, { exitCode: 66 });
    }
  }

  // Loads the implementation lazily.
  async run(): Promise<Result> {
    return (await import('../runs/runner/dispatch.js')).nodeOperation('create-cluster', this.context);
  }
}
