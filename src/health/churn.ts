import { commandToType } from '../advice.js';
import { asRecord } from '../api/shapes.js';
import { type Asked, answering } from './ask-nodes.js';
import { type Finding, type Limits, type Outcome, outcome } from './finding.js';
import { inGroups, judge, passed } from './judge.js';

/** Checks connection and channel churn, using each node's own rate over the last few seconds. */
export const churn = async ({ nodes, limits }: Asked): Promise<Outcome> =>
  outcome(
    answering(nodes).flatMap(({ name, view }) => {
      const row = view.find((one) => one.name === name) ?? {};
      return [
        ...often('connection', name, rateOf(row.connection_created_details), limits),
        ...often('channel', name, rateOf(row.channel_created_details), limits),
      ];
    }),
  );

function often(
  what: 'connection' | 'channel',
  node: string,
  rate: number | undefined,
  limits: Limits,
): readonly Finding[] {
  const check = `${what}-churn` as const;
  const level = judge(check, rate, limits);
  if (level === 'ok' || rate === undefined) return [];
  return [
    {
      ...{ check, level, node, value: rate },
      message: `has ${inGroups(rate)} new ${what}s a second (${passed(check, level, limits)})`,
      advice: `Clients should keep their ${what}s open. Who has some now: ${list[what]()}`,
    },
  ];
}

function rateOf(details: unknown): number | undefined {
  const { rate } = asRecord(details);
  return typeof rate === 'number' ? rate : undefined;
}

const list = {
  connection: () => commandToType('list_connections'),
  channel: () => commandToType('list_channels'),
} as const;
