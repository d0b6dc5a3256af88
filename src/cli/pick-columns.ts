import { UsageError } from '../errors.js';
import { nearest } from '../nearest.js';

/** Returns the requested columns in order. Throws UsageError for an unknown one. */
export function pickColumns<Column>(
  all: Readonly<Record<string, Column>>,
  names: readonly string[],
): readonly Column[] {
  const unknown = names.filter((name) => !Object.hasOwn(all, name));
  const suggestion = unknown[0] === undefined ? undefined : nearest(unknown[0], Object.keys(all));
  refuseColumns(
    unknown,
    `${suggestion === undefined ? '' : `Did you mean ${suggestion}? `}Available columns: ${Object.keys(all).join(', ')}.`,
  );
  return names.flatMap((name) => all[name] ?? []);
}

/** Throws rabbitmqctl's UsageError if there are unknown columns. */
export function refuseColumns(unknown: readonly string[], hint = 'This version of RabbitMQ does not have them.'): void {
  if (unknown.length > 0) throw new UsageError(`Info key(s) ${unknown.join(',')} are not supported`, { hint });
}
