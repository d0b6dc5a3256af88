import type { Cluster } from '../cluster/cluster.js';
import type { Result } from '../format/result.js';
import { clusterServices } from './cluster-services.js';
import { fileResult } from './file-result.js';
import { nodesDown } from './file-text.js';
import { chosenService, prometheus, withoutMetrics } from './prometheus.js';

export interface AskedPrometheus {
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
export async function runPrometheus({ cluster, flags, note }: AskedPrometheus): Promise<Result> {
  const of = await clusterServices(cluster);
  const text = prometheus(of, { ...flags, caFile: flags['ca-file'] });
  const without = withoutMetrics(of, flags.tls);
  if (without.length > 0) note(`Omitted nodes without a Prometheus listener: ${without.join(', ')}`);
  for (const line of nodesDown([chosenService(of, flags.tls)], 'now')) note(line);
  return fileResult(text);
}
