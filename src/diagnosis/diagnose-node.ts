import type { Cluster } from '../cluster/cluster.js';
import { collectFacts } from './collect-facts.js';
import { diagnose } from './diagnose.js';
import type { Incident } from './incident.js';

/** Collects the facts and diagnoses one node. Changes nothing, and throws only for an interruption or a bug. */
export const diagnoseNode = async (cluster: Cluster, name: string): Promise<Incident | undefined> =>
  diagnose(name, await collectFacts(cluster, [name]));
