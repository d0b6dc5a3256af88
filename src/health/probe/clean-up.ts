// Deletes the queues and virtual hosts of this probe, and of those that were killed.

import type { ManagementApi } from '../../api/management-api.ts';
import { deleteQueue, listQueues } from '../../api/queues.ts';
import { deleteVhost, listVhosts } from '../../api/vhosts.ts';
import { systemClock } from '../../async/clock.ts';
import type { HealthFinding } from '../../checks/finding.ts';
import { deadlineOf, isProbeVhost, preparedVhost, probeIdOf } from '../../cluster/probe-names.ts';
import { asUnknown, type CliError, NotFound, NotPermitted } from '../../errors.ts';
import { leftBehind } from './findings.ts';
import { unlessAborted } from './round-trip.ts';

/** Deletes what the probe `id` has in this virtual host, and the virtual host if it is the probe's. Tries until the signal. */
export async function removeProbe(api: ManagementApi, vhost: string, id: string, signal: AbortSignal): Promise<void> {
  const remove = async () => {
    const queues = await listQueues(api, vhost, ['exclusive']);
    const own = queues.filter(({ name, exclusive }) => probeIdOf(name) === id && !exclusive);
    // The deletion of a virtual host takes the rest, but one by one. It needs no permissions there.
    const onFailure = vhost === id ? asUnknown : unlessGone;
    await Promise.all(own.map(({ name = '' }) => deleteQueue(api, vhost, name).catch(onFailure)));
    if (vhost === id) await deleteVhost(api, vhost);
  };
  // A deletion can fail because another probe deletes the same object.
  for (let attempt = 1; ; attempt++) {
    try {
      return await unlessAborted(signal, () => remove().catch(unlessGone));
    } catch (error) {
      if (signal.aborted || attempt === 3) throw error;
      await systemClock.sleep(200);
    }
  }
}

function unlessGone(error: unknown): void {
  if (!(error instanceof NotFound)) throw error;
}

/**
 * Deletes what killed probes have left. A probe declares an exclusive queue before any other, so it has ended if it has
 * only others. An empty virtual host may belong to a probe that is still connecting, so its deadline is awaited.
 */
export function clearKilledProbes(api: ManagementApi, ownId: string, signal: AbortSignal): Promise<HealthFinding[]> {
  const clear = async (vhost: string): Promise<void> => {
    const queues = await unlessAborted(signal, () => listQueues(api, vhost, ['exclusive']));
    if (queues.length === 0 && vhost !== preparedVhost && Date.now() < deadlineOf(vhost)) {
      await systemClock.sleep(250);
      return signal.aborted ? undefined : clear(vhost);
    }
    const ids = new Set([vhost, ...queues.map(({ name }) => name)].flatMap((name) => probeIdOf(name) ?? []));
    const runs = (id: string) =>
      id === ownId || queues.some(({ name, exclusive }) => exclusive && probeIdOf(name) === id);
    await Promise.all([...ids].map((id) => (runs(id) ? undefined : removeProbe(api, vhost, id, signal))));
  };
  // What this user may not delete is left to the next probe of an administrator.
  const failed = (what: string) => (error: CliError) =>
    asUnknown(error) ?? (error instanceof NotFound || error instanceof NotPermitted ? [] : [leftBehind(what, error)]);
  const clearAll = async () => {
    const vhosts = await unlessAborted(signal, () => listVhosts(api, ['name']));
    const names = vhosts.flatMap(({ name = '' }) => (name === preparedVhost || isProbeVhost(name) ? name : []));
    const outcomes = names
      .filter((name) => name !== ownId)
      .map((name) => clear(name).then(() => [], failed(`what an earlier probe left in the virtual host ${name}`)));
    return (await Promise.all(outcomes)).flat();
  };
  return clearAll().catch(failed('what earlier probes may have left'));
}
