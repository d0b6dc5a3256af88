import * as z from 'zod';
import { levels } from '../checks/finding.ts';

/**
 * Returns the path of a record's first invalid field, such as `nodes.memory`, or undefined if it is valid. Allows
 * unknown keys, which later releases may add.
 */
export const findInvalidField = (value: unknown): string | undefined =>
  record
    .safeParse(value)
    .error?.issues[0]?.path.filter((key) => typeof key === 'string')
    .join('.');

const [text, number, boolean] = [z.string(), z.number().nullable(), z.boolean().nullable()];
const time = text.refine((value) => Number.isFinite(Date.parse(value)));
const numbers = z.record(text, number);
const used = z.object({ used: number, limit: number });

const node = z.object({
  name: text,
  running: boolean,
  version: z.nullable(text),
  drained: boolean,
  uptime: number,
  http: z.nullable(z.object({ answers: boolean, milliseconds: number, problem: z.nullable(text) })),
  memory: used,
  disk: z.object({ free: number, limit: number }),
  file_descriptors: used,
  erlang_processes: used,
  run_queue: number,
  connections_opened: number,
  channels_opened: number,
  partitions: z.array(text),
});
const queue = z.object({
  vhost: text,
  name: text,
  type: z.nullable(text),
  state: z.nullable(text),
  consumers: number,
  messages: number,
  ready: number,
  unacknowledged: number,
  publish: number,
  deliver: number,
});
const level = z.enum(levels);
const health = z.object({
  level,
  changed: boolean,
  findings: z.array(z.object({ check: text, level, node: z.nullable(text), message: text })),
  not_checked: z.array(z.object({ check: text, node: z.nullable(text), reason: text })),
});
const record = z.object({
  time,
  interval: z.number().positive(),
  cluster: text,
  nodes: z.array(node),
  totals: numbers,
  rates: numbers,
  answered_by: z.nullable(text),
  statistics_time: z.nullable(time),
  problem: z.nullable(text),
  queues: z.nullable(z.object({ time, count: number, sorted_by: text, longest: z.array(queue) })),
  alarms: z.array(z.object({ node: text, resource: text })),
  events: z.array(z.object({ time, kind: text, node: z.nullable(text), message: text })),
  gaps: z.array(z.object({ subject: text, reason: text })).optional(),
  health: health.optional(),
});
