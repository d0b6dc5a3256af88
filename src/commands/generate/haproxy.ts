import { BaseCommand, type Needs } from '../../cli/base-command.ts';
import { httpTo } from '../../cli/declaration/access.ts';
import { balancerFlags } from '../../cli/flags/generate.ts';
import type { Result } from '../../format/result.ts';

export default class GenerateHaproxy extends BaseCommand<typeof GenerateHaproxy> {
  static override readonly section = 'whole_cluster';
  static override summary = "Prints an HAProxy configuration for the cluster's nodes and listeners";
  static override needs: Needs = { via: 'cluster', tag: 'monitoring', lines: [httpTo('the nodes', 'monitoring')] };
  static override takesRetry = true;
  static override onlyReads = true;
  static override guide = 'docs/generate.md';
  static override flags = balancerFlags;
  static override examples = [
    'rabbitctl -C prod generate haproxy > haproxy.cfg',
    'rabbitctl -C prod generate haproxy --protocols amqp,amqps --port amqp=5673 --max-connections 5000',
  ];

  async run(): Promise<Result> {
    const { runBalancer, haproxy } = await import('../../generate/balancers.ts');
    return runBalancer(this.context, haproxy);
  }
}
