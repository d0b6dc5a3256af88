import { BaseCommand, type Needs } from '../../cli/base-command.js';
import { httpTo } from '../../cli/declaration/access.js';
import { balancerFlags } from '../../cli/flags/generate.js';
import type { Result } from '../../format/result.js';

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
    const { runBalancer, haproxy } = await import('../../generate/balancers.js');
    return runBalancer(this.context, haproxy);
  }
}
