import { systemClock } from '../../async/clock.ts';
import { joinNames } from '../../checks/finding.ts';
import { consumerTexts, listLiveConsumers, readExposure, stillMissing } from '../../checks/survey/exposed-consumers.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import { asUnknown } from '../../errors.ts';
import {
  awaitCancelled,
  awaitConsumers,
  closeConnections,
  returningEarly,
  sparedText,
} from '../../runs/steps/reconnect-consumers.ts';

interface StopInput {
  readonly cluster: Cluster;
  readonly flags: { readonly 'keep-connections'?: boolean | undefined };
  readonly signal: AbortSignal;
  note(line: string): void;
}

/**
 * Names the consumers on other nodes that the stop of a node cancels, and returns the function that makes them reconnect
 * afterwards. `stop-node` also works without HTTP, and then sees none.
 */
export async function announceConsumers({ cluster, flags, signal, note }: StopInput, node: string) {
  const exposure = await readExposure(cluster, node).catch(asUnknown);
  const consumers = exposure?.consumers.filter((one) => one.node !== node) ?? [];
  if (exposure === undefined || consumers.length === 0) return async () => {};
  note(`warning: the stop cancels these consumers: ${joinNames(consumerTexts(consumers))}`);
  const watch = { cluster, signal, clock: systemClock, report: () => {} };
  const reconnect = async () => {
    const early = await returningEarly(cluster, { ...exposure, consumers });
    const cancelled = await awaitCancelled(watch, early);
    if (cancelled.connections.length > 0) note(await closeConnections(watch, cancelled));
    if (cancelled.spared.length > 0) note(`warning: ${sparedText(cancelled)}`);
    await awaitConsumers(watch, cancelled.consumers, 30);
    return stillMissing(consumers, await listLiveConsumers(cluster, consumers));
  };
  return async () => {
    const missing = (flags['keep-connections'] ? undefined : await reconnect().catch(asUnknown)) ?? consumers;
    if (missing.length === 0) return;
    note(
      `warning: restart these applications if their consumers have not returned after start-node: ${joinNames(consumerTexts(missing))}`,
    );
  };
}
