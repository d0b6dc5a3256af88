// Converts what earlier releases stored, as it is read. No other file knows these formats.

import type { Override } from '../../cluster/stored-runs/run-options.ts';
import type { RunEvent } from './event.ts';
import type { Plan } from './plan.ts';

/** Returns a stored plan in today's format. */
export function currentPlan(plan: Plan): Plan {
  const { options, way } = plan;
  const renamed = (names: readonly string[]) => names.flatMap((name) => currentOverride(name, plan));
  return {
    ...plan,
    options: { ...options, overrides: renamed(options.overrides) },
    ...(way && { way: { ...way, overrides: renamed(way.overrides) } }),
  };
}

/** Returns the events of a run in today's format. */
export const currentEvents = (events: readonly RunEvent[], plan: Plan): readonly RunEvent[] =>
  events.flatMap((event): RunEvent[] =>
    event.event === 'override'
      ? currentOverride(event.override, plan).map((override) => ({ ...event, override }))
      : [event],
  );

/** `missing-messages` never allowed the stop of a node to delete messages, so an upgrade asks again at its migration. */
function currentOverride(name: string, { options }: Plan): Override[] {
  if (name !== 'missing-messages') return [name as Override];
  return options.kind === 'migrate-queues' ? ['message-loss'] : [];
}
