import type { EventShapes } from './answers/operations.ts';
import { keyMeanings } from './key-meanings.ts';
import type { Infer } from './shapes/shape.ts';
import type { DataObject } from './shapes/terms.ts';

/** The parts of a JSON Schema that shapes use. */
export interface Schema {
  description?: string;
  readonly const?: string;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema | false;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
}

/** Returns a copy of a JSON Schema in which the events and the keys of `keyMeanings` have a `description`. */
export function describeSchema(original: DataObject): DataObject {
  // Unlike structuredClone, this separates the keys that share one shape.
  const copy = JSON.parse(JSON.stringify(original));
  for (const schema of schemasIn(copy)) {
    const { properties } = schema;
    if (properties === undefined) continue;
    const event = properties.event?.const as keyof typeof eventMeanings | undefined;
    if (event !== undefined) schema.description = eventMeanings[event];
    for (const group of groups) {
      if (!group.every(({ path }) => keyAt(schema, path))) continue;
      for (const { path, sentence } of group) Object.assign(keyAt(schema, path) ?? {}, { description: sentence });
    }
  }
  return copy;
}

export const eventMeanings: Readonly<Record<keyof Infer<EventShapes>, string>> = {
  started: 'A run begins or resumes, with its `nodes` in the order in which it takes them.',
  verdict: 'A check has passed, warns or blocks.',
  override: 'An option `--allow-…` or `resume --accept` has turned a blocker into a warning.',
  state: 'A step begins.',
  waiting: 'A step waits for the `reason` given; the journal omits this event.',
  'state-done': 'A step has ended.',
  packages: "The run has read a node's packages before or after the installation.",
  note: 'The run reports something that needs no action.',
  warning: 'The run reports a problem, and continues.',
  'node-done': 'All steps of a node have ended, or had `already` ended before.',
  ended: 'The run has ended or paused; this is always the last event.',
};

/** Yields a schema and all schemas inside it. */
export function* schemasIn(schema: Schema): Generator<Schema> {
  yield schema;
  const { properties = {}, additionalProperties, items, anyOf = [] } = schema;
  for (const inner of [...Object.values(properties), additionalProperties, items, ...anyOf])
    if (inner) yield* schemasIn(inner);
}

const groups = Object.values(keyMeanings).map((group) =>
  Object.entries(group).map(([path, sentence]) => ({ path: path.split('.'), sentence })),
);

const keyAt = (schema: Schema, path: readonly string[]): Schema | undefined =>
  path.reduce<Schema | undefined>((outer, key) => (outer?.items ?? outer)?.properties?.[key], schema);
