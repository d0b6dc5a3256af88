import { BaseCommand } from '../../cli/base-command.js';
import { duration, flag, option, rabbitctlOnly, withDefault } from '../../cli/flags/input.js';
import type { Result } from '../../format/result.js';

const setting = (description: string, value: string) =>
  rabbitctlOnly(withDefault(option(`${description}; default ${value}`), value));

export default class GeneratePrometheus extends BaseCommand<typeof GeneratePrometheus> {
  static override readonly section = 'whole_cluster';
  static override summary = 'Prints a Prometheus configuration that scrapes every node';
  static override flags = {
    job: setting('name of the job', 'rabbitmq'),
    interval: duration('scrape interval: 30s, 1m; default 15s', 15_000),
    path: setting('metrics path: /metrics/per-object, /metrics/detailed', '/metrics'),
    tls: rabbitctlOnly(flag('scrape the TLS listeners instead of the plain ones')),
    'ca-file': rabbitctlOnly(option("PEM file of the CA that signed the nodes' certificates, on the Prometheus host")),
  };
  static override examples = [
    'rabbitctl -C prod generate prometheus > prometheus.yml',
    'rabbitctl -C prod generate prometheus --interval 30s --path /metrics/per-object',
  ];

  async run(): Promise<Result> {
    return (await import('../../generate/prometheus.js')).runPrometheus(this.context);
  }
}
