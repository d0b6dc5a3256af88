// Follows the consumers that a node's stop cancels, from before its drain until they are back.

import { rmSync } from 'node:fs';
import { listQueueRecords } from '../../api/queues.ts';
import { queueName } from '../../checks/finding.ts';
import {
  clientText,
  type ExposedConsumer,
  type Exposure,
  listLiveConsumers,
  listSubscriptions,
  readExposure,
  stillMissing,
  withoutLeavers,
} from '../../checks/survey/exposed-consumers.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import { asUnknown } from '../../errors.ts';
import { through } from '../../queues/listed-consumers.ts';
import { andMore } from '../../text/first-few.ts';
import { objectKey } from '../../text/object-key.ts';
import { isAccepted } from '../engine/consent.ts';
import { type Engine, Paused, runClusterState } from '../engine/engine.ts';
import type { NodeContext } from '../engine/node-turn.ts';
import { consumersFile, readNotes, writeNotes } from './application-notes.ts';
import {
  awaitCancelled,
  awaitConsumers,
  closeConnections,
  returningEarly,
  sparedText,
  type Watch,
} from './reconnect-consumers.ts';
import { lostConsumerFinding, noteLostConsumers } from './watch-flows.ts';

/** Stored beside the journal. After `reconnected`, it has only the consumers that did not come back by themselves. */
interface ConsumerNotes extends Exposure {
  readonly version: 1;
  readonly stage: 'drain' | 'stop' | 'reconnected';
}

const fileOf = (engine: Engine): string => engine.file(consumersFile);

function save(engine: Engine, exposure: Exposure | undefined, stage: ConsumerNotes['stage']): void {
  if (exposure?.consumers.length) writeNotes(fileOf(engine), { ...exposure, version: 1, stage });
  else rmSync(fileOf(engine), { force: true });
}

/** Notes the consumers of the node's queues. The notes of its drain also serve its stop, because a drain moves clients. */
export async function noteConsumers(
  { engine, member, peers, warn }: NodeContext,
  stage: 'drain' | 'stop',
): Promise<void> {
  if (engine.spec.overrides['lost-consumers'] === undefined || peers.length === 0) return;
  const noted = stage === 'stop' ? readNotes<ConsumerNotes>(fileOf(engine)) : undefined;
  const earlier = noted?.node === member.name ? noted : undefined;
  const read = async ({ node }: Member) =>
    earlier
      ? withoutLeavers(earlier, await listSubscriptions(through(node)))
      : readExposure(through(node), member.name);
  const exposure = (await engine.fromPeers(member, read).catch(asUnknown)) ?? earlier;
  if (exposure === undefined && stage === 'stop')
    warn('the cluster did not list its consumers, so the run cannot see those that this stop cancels');
  save(engine, exposure, stage);
}

/**
 * Closes the connections of the cancelled consumers. While the node `isDown`, it takes only those that can return
 * without it. Throws Locked and API errors.
 */
export async function reconnectConsumers(engine: Engine, report: Watch['report'], isDown = false): Promise<void> {
  const notes = readNotes<ConsumerNotes>(fileOf(engine));
  if (notes?.stage !== 'stop' || (isDown && engine.plan.options.keepConnections)) return;
  const watch = { cluster: engine.cluster, clock: engine.clock, signal: engine.signal, report };
  const due = isDown ? await returningEarly(engine.cluster, notes) : notes;
  const cancelled = await engine.stopwatch.waiting(() => awaitCancelled(watch, due));
  const known = new Set(cancelled.consumers);
  const consumers = notes.consumers.map((one) => (known.has(one) ? { ...one, isCancelled: true as const } : one));
  save(engine, { ...notes, consumers }, 'stop');
  if (cancelled.connections.length > 0 && !engine.plan.options.keepConnections) {
    await engine.lock.check();
    engine.emit({ event: 'note', message: await closeConnections(watch, cancelled) });
  }
  if (cancelled.spared.length > 0 && !isDown) engine.emit({ event: 'warning', message: sparedText(cancelled) });
  if (!isDown) save(engine, { ...notes, consumers: cancelled.consumers }, 'reconnected');
}

/** Waits for the consumers that the stop of `node`, or any stop, has cancelled. Throws Paused if a queue stays without one, unless the operator accepts that. */
export async function watchConsumers(engine: Engine, node?: string): Promise<void> {
  const { cluster, clock, signal, stopwatch } = engine;
  const noted = readNotes<ConsumerNotes>(fileOf(engine));
  if (noted === undefined || noted.stage === 'drain' || noted.node !== (node ?? noted.node)) return;
  const report = (reason: string) => engine.emit({ event: 'waiting', state: 'watch-clients', reason });
  await runClusterState(engine, 'watch-clients', async (timeout) => {
    await reconnectConsumers(engine, report);
    const notes = readNotes<ConsumerNotes>(fileOf(engine));
    if (notes === undefined) return;
    await stopwatch.waiting(() => awaitConsumers({ cluster, clock, signal, report }, notes.consumers, timeout));
    const lost = stillMissing(notes.consumers, await listLiveConsumers(cluster, notes.consumers), 'none');
    if (lost.length > 0) {
      const message = `the stop of ${notes.node} cancelled consumers that have not come back:\n${await lostText(engine, lost)}`;
      const findings = [...new Set(lost.map((one) => lostConsumerFinding(one, `the stop of ${notes.node}`)))];
      const consent = { override: 'lost-consumers', findings };
      if (!isAccepted(engine, consent)) {
        noteLostConsumers(engine, lost);
        throw new Paused('watch-clients', message, {
          hint: 'Restart these applications, then resume.',
          accept: { ...consent, lead: 'To accept these lost consumers' },
        });
      }
      engine.emit({ event: 'override', ...consent, message: `the run continues, although ${message}` });
    }
    save(engine, undefined, 'reconnected');
  });
}

async function lostText({ cluster }: Engine, lost: readonly ExposedConsumer[]): Promise<string> {
  const queues = new Set((await listQueueRecords(cluster.api, undefined, [])).map(objectKey));
  const lines = new Set(
    lost.map((one) => {
      const state = queues.has(objectKey({ vhost: one.vhost, name: one.queue }))
        ? 'has no consumer'
        : 'no longer exists, and messages for it are dropped';
      return `  ${clientText(one)}: queue ${queueName(one.vhost, one.queue)} ${state}`;
    }),
  );
  return [...[...lines].slice(0, 20), ...andMore(lines.size - 20, '  ')].join('\n');
}
