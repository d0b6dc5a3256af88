import { levels } from '../checks/finding.js';

/** Returns the key or dotted path of an invalid field, or undefined if the value is valid. */
type FieldValidator = (value: unknown) => string | undefined;

/** Returns the path of a record's first invalid field, such as `nodes.memory`, or undefined if it is valid. */
export const findInvalidField: FieldValidator = (value) => record(value);

const when =
  (isValid: (value: unknown) => boolean): FieldValidator =>
  (value) =>
    isValid(value) ? undefined : '';
const text = when((value) => typeof value === 'string');
const time = when((value) => typeof value === 'string' && Number.isFinite(Date.parse(value)));
const number = when((value) => value === null || Number.isFinite(value));
const boolean = when((value) => value === null || typeof value === 'boolean');
const positive = when((value) => Number.isFinite(value) && Number(value) > 0);

const orNull =
  (check: FieldValidator): FieldValidator =>
  (value) =>
    value === null ? undefined : check(value);

const list =
  (check: FieldValidator): FieldValidator =>
  (value) =>
    Array.isArray(value) ? value.map(check).find((invalidField) => invalidField !== undefined) : '';

/** Allows unknown keys, which later releases may add. */
const objectWith =
  (checks: Readonly<Record<string, FieldValidator>>): FieldValidator =>
  (value) => {
    if (typeof value !== 'object' || value === null) return '';
    const fields = value as Readonly<Record<string, unknown>>;
    for (const [key, check] of Object.entries(checks)) {
      const invalidField = check(fields[key]);
      if (invalidField !== undefined) return invalidField === '' ? key : `${key}.${invalidField}`;
    }
    return undefined;
  };

const numbers = (value: unknown): string | undefined =>
  typeof value === 'object' && value !== null && !Array.isArray(value)
    ? Object.entries(value).find(([, field]) => number(field) !== undefined)?.[0]
    : '';
const used = objectWith({ used: number, limit: number });

const node = objectWith({
  ...{ name: text, running: boolean, version: orNull(text), drained: boolean, uptime: number },
  http: orNull(objectWith({ answers: boolean, milliseconds: number, problem: orNull(text) })),
  ...{
    memory: used,
    disk: objectWith({ free: number, limit: number }),
    file_descriptors: used,
    erlang_processes: used,
  },
  ...{ run_queue: number, connections_opened: number, channels_opened: number, partitions: list(text) },
});
const queue = objectWith({
  ...{ vhost: text, name: text, type: orNull(text), state: orNull(text), consumers: number },
  ...{ messages: number, ready: number, unacknowledged: number, publish: number, deliver: number },
});
const level = when((value) => levels.some((known) => known === value));
const health = objectWith({
  level,
  changed: boolean,
  findings: list(objectWith({ check: text, level, node: orNull(text), message: text })),
  not_checked: list(objectWith({ check: text, node: orNull(text), reason: text })),
});
const record = objectWith({
  ...{ time, interval: positive, cluster: text, nodes: list(node), totals: numbers, rates: numbers },
  ...{ answered_by: orNull(text), statistics_time: orNull(time), problem: orNull(text) },
  queues: orNull(objectWith({ time, count: number, sorted_by: text, longest: list(queue) })),
  alarms: list(objectWith({ node: text, resource: text })),
  events: list(objectWith({ time, kind: text, node: orNull(text), message: text })),
  health: (value) => (value === undefined ? undefined : health(value)),
});
