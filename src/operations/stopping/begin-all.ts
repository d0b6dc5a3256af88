import type { Engine } from '../engine.js';
import { jobName } from '../job.js';
import { memberNamed } from '../member.js';
import { isDown } from './is-down.js';

/**
 * Launches a start job, in its own unit, for each node that is down. The node's turn waits for the job. Host errors
 * propagate.
 */
export async function launchStartJobs(engine: Engine, nodes = engine.plan.nodes): Promise<void> {
  const launches = nodes.map(async ({ name }) => {
    const member = memberNamed(engine, name);
    if (member === undefined || !isDown(await member.service.probe())) return;
    await member.launcher.begin(jobName(engine, 'start', name), member.service.startArgv);
  });
  const failed = (await Promise.allSettled(launches)).find((outcome) => outcome.status === 'rejected');
  // The other nodes start regardless. A node that waits for the failed one reports this in its turn.
  if (failed !== undefined) throw failed.reason;
}
