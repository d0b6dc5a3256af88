import { asUnknown } from '../../checks/as-unknown.js';
import { joinNames } from '../../checks/finding.js';
import { consumerTexts, readExposure } from '../../checks/survey/exposed-consumers.js';
import { systemClock } from '../../clock.js';
import type { Cluster } from '../../cluster/cluster.js';
import { awaitCancelled, closeConnections } from '../../runs/steps/reconnect-consumers.js';

interface StopInput {
  readonly cluster: Cluster;
  readonly flags: { readonly 'keep-connections'?: boolean };
  readonly signal: AbortSignal;
  note(line: string): void;
}

/**
 * Names the consumers on other nodes that the stop of a node cancels, and returns the function that makes them reconnect
 * afterwards. `stop-node` also works without HTTP, and then sees none.
 */
export async function announceConsumers({ cluster, flags, signal, note }: StopInput, node: string) {
  const exposure = await readExposure(cluster.api, node).catch(asUnknown);
  const consumers = exposure?.consumers.filter((one) => one.node !== node) ?? [];
  if (exposure === undefined || consumers.length === 0) return async () => {};
  const keeps = flags['keep-connections'] === true;
  note(`warning: the stop cancels these consumers: ${joinNames(consumerTexts(consumers))}`);
  note(keeps ? 'Their connections stay open.' : 'If they do not come back, rabbitctl closes their connections.');
  const watch = { cluster, signal, clock: systemClock, report: () => {} };
  const reconnect = async () => {
    const cancelled = await awaitCancelled(watch, { ...exposure, consumers });
    return cancelled.connections.length === 0
      ? 'no cancelled consumer is still connected'
      : closeConnections(watch, cancelled);
  };
  return async () => {
    if (keeps) return;
    const failed =
      'warning: the connections of the cancelled consumers could not be closed: restart their applications';
    note((await reconnect().catch(asUnknown)) ?? failed);
  };
}
