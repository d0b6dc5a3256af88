// Keeps the keys of consistent-hash exchanges with their queues.

import { type Binding, listExchangeNames } from '../../api/topology.ts';
import { joinNames } from '../../checks/finding.ts';
import { CheckFailed } from '../../errors.ts';
import { readRoutes } from '../../queues/rules/routes.ts';
import { isAccepted, isLifted } from '../engine/consent.ts';
import { addBinding, bindAgain } from '../vhosts/bindings.ts';
import { type Ring, readRings } from '../vhosts/hash-rings.ts';
import { isSilent, type MigrationRun } from './migration-run.ts';
import { isPlaceholder } from './plan/targets.ts';

/** Records the rings before their first change. Throws CheckFailed if one cannot be kept. */
export async function saveRings(run: MigrationRun): Promise<void> {
  const { api, engine, record } = run;
  if (record.ringsChanged) return;
  const { rings, problem } = await readRings(engine.cluster, await readRoutes(api, record.vhost), record);
  if (problem !== undefined) keysMove(run, problem);
  if (rings.length > 0) await run.save({ rings });
}

/**
 * Makes each binding of the recorded rings again, one after the other, which moves it to the end of its ring. That also
 * repairs an interrupted attempt. The exchange always has another binding, so it drops nothing. Throws CheckFailed.
 */
export async function restoreRings(run: MigrationRun, vhost = run.record.vhost): Promise<void> {
  const { api, engine, record } = run;
  if (record.rings === undefined) return;
  await markRings(run);
  const [queues, exchanges] = [await run.queues(vhost), new Set(await listExchangeNames(api, vhost))];
  const exists = ({ source = '', destination = '', destination_type }: Binding) =>
    exchanges.has(source) && (destination_type === 'queue' ? queues : exchanges).has(destination);
  // A queue that is down could lose its binding, but not get it back.
  const isDown = (one: Binding) =>
    one.destination_type === 'queue' &&
    (isSilent(queues, one.destination ?? '') || isPlaceholder(queues.get(one.destination ?? '')));
  const rings = record.rings.map((ring) => ring.filter(exists)).filter((ring) => ring.length > 0);
  await run.each('ordering hash rings', rings, async (ring) => {
    const add = ring.length > 1 ? bindAgain : addBinding;
    for (const binding of ring.filter((one) => !isDown(one))) await add(run, vhost, binding);
  });
  if (!rings.flat().some(isDown)) await run.save({ ringsChanged: false });
  const now = await readRings(engine.cluster, await readRoutes(api, vhost), { ...record, vhost });
  const made = new Set(now.rings.map(orderOf));
  const others = rings.filter((ring) => ring.length > 1 && !made.has(orderOf(ring)));
  if (others.length === 0) return;
  const names = joinNames(others.map(([first]) => first?.source ?? ''));
  keysMove(run, `rabbitctl could not confirm that consistent-hash exchanges have their old order: ${names}`);
}

/** Call it before a binding is removed. The recorded rings then stay until they are restored. */
export async function markRings(run: MigrationRun): Promise<void> {
  if (run.record.rings !== undefined && !run.record.ringsChanged) await run.save({ ringsChanged: true });
}

const orderOf = (ring: Ring): string =>
  JSON.stringify(ring.map((one) => [one.source, one.destination_type, one.destination]));

function keysMove(run: MigrationRun, problem: string): void {
  const hint =
    'In another order of bindings, routing keys go to other queues. To confirm the order, rabbitctl needs the node tool over SSH, and all bound queues must be running.';
  const accept = { override: 'moved-keys', findings: [problem], lead: 'To accept the moved keys' };
  if (run.record.aborting || run.isReopening || isAccepted(run.engine, accept) || isLifted(run.engine, 'moved-keys'))
    run.warn(problem);
  else throw new CheckFailed(problem, { hint, accept });
}
