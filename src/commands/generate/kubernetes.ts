import { BaseCommand } from '../../cli/base-command.js';
import { kubernetesFlags } from '../../cli/flags/generate.js';
import type { Result } from '../../format/result.js';

export default class GenerateKubernetes extends BaseCommand<typeof GenerateKubernetes> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a RabbitmqCluster resource for the RabbitMQ Cluster Operator';
  static override flags = kubernetesFlags;
  static override examples = [
    'rabbitctl generate kubernetes > rabbitmq.yaml',
    'rabbitctl generate kubernetes --nodes 5 --namespace shop --memory 4Gi --definitions definitions.json',
  ];

  override withoutSettings(): boolean {
    return true;
  }

  async run(): Promise<Result> {
    return (await import('../../generate/kubernetes.js')).runKubernetes(this.context);
  }
}
