import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { balancerFlags } from '../../cli/flags/generate.ts';
import type { Result } from '../../format/result.ts';

export default class GenerateNginx extends BaseCommand<typeof GenerateNginx> {
  static override readonly section = 'whole_cluster';
  static override summary = "Prints an nginx stream block for the cluster's nodes and listeners";
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = balancerFlags;
  static override examples = [
    'rabbitctl -C prod generate nginx > rabbitmq.conf',
    'rabbitctl -C prod generate nginx --protocols amqp,mqtt --bind-address 10.0.0.10',
  ];

  async run(): Promise<Result> {
    const { runBalancer, nginx } = await import('../../generate/balancers.ts');
    return runBalancer(this.context, nginx);
  }
}
