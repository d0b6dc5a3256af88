// The times of the probe, as text and as JSON.

import { visible } from '../../format/visible.ts';
import type { Trip } from './round-trip.ts';

/** One line for each node. */
export function probeLines(trips: readonly Trip[] = []): readonly string[] {
  const nodes = [...new Set(trips.map(({ node }) => node))];
  const result = (trip: Trip) =>
    `${trip.type} ${trip.failure ? `failed to ${trip.failure.step}` : `${totalOf(trip)} ms`}`;
  const rows = nodes.map((node) => {
    const results = trips.filter((trip) => trip.node === node).map(result);
    return visible(`  ${node ?? 'any node'}: ${results.join(', ')}`);
  });
  return rows.length === 0 ? [] : ['probe: time to declare, publish and consume', ...rows];
}

const totalOf = ({ times: { declare = 0, publish = 0, consume = 0 } }: Trip): number => declare + publish + consume;

export const tripJson = (trip: Trip) => ({
  node: trip.node ?? null,
  queue_type: trip.type,
  failed_step: trip.failure?.step ?? null,
  milliseconds: trip.failure ? null : totalOf(trip),
  steps: { connect: null, declare: null, publish: null, consume: null, ...trip.times },
});
