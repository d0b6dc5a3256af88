import type { Cluster } from '../cluster/cluster.js';
import type { Result } from '../format/result.js';
import { clusterServices } from './cluster-services.js';
import { fileResult } from './file-result.js';
import { describeDownNodes } from './file-text.js';
import { nodesWithoutMetrics, prometheus, selectMetricsService } from './prometheus.js';

export interface PrometheusContext {
  readonly cluster: Cluster;
  readonly flags: {
    readonly job: string;
    /** Scrape interval in ms. */
    readonly interval: number;
    readonly path: string;
    readonly tls: boolean;
    readonly 'ca-file': string | undefined;
  };
  note(line: string): void;
}

/** Generates the Prometheus configuration for the current cluster. Lists nodes without metrics on stderr. */
export async function runPrometheus({ cluster, flags, note }: PrometheusContext): Promise<Result> {
  const topology = await clusterServices(cluster);
  const text = prometheus(topology, { ...flags, caFile: flags['ca-file'] });
  const omitted = nodesWithoutMetrics(topology, flags.tls);
  if (omitted.length > 0) note(`Omitted nodes without a Prometheus listener: ${omitted.join(', ')}`);
  for (const line of describeDownNodes([selectMetricsService(topology, flags.tls)], 'now')) note(line);
  return fileResult(text);
}
