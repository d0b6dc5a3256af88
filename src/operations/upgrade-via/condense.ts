import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import { toStored, type Verdict } from '../../checks/preflight/verdict.ts';
import { joinQueues } from '../../checks/queue-list.ts';
import { foldWarnings } from '../../runs/migration/plan/shorten.ts';
import type { Plan } from '../../runs/records/plan.ts';

/**
 * Makes the text of a way say each warning once, instead of once for each virtual host and node. Without `--details`,
 * the warnings of one topic then stand under one mark. Blockers stay as they are, and JSON has everything.
 */
export function condense(verdicts: readonly Verdict[], { options, members }: Plan): readonly Verdict[] {
  const once = merged(
    options.details ? verdicts : foldWarnings(verdicts),
    ({ check, summary }) => check === 'unreplicated' && summary,
    (group, summary) => [
      {
        check: 'unreplicated',
        ...(group[0]?.rule && { rule: group[0].rule }),
        level: 'warning',
        problem: `${summary}: ${joinQueues(group.flatMap(({ objects = [] }) => objects))}`,
      },
    ],
  );
  if (options.details) return once;
  const namesTemporary = once.some(({ check }) => check === 'temporary-queues');
  return merged(
    once.filter(({ rule }) => !(namesTemporary && rule === 'temporary-queues')),
    ({ check, level, minor, unchecked, override, rule }) =>
      level === 'warning' && !minor && !unchecked && !override && rule !== 'non-durable' && topics[check],
    (group, topic) => (group.length === 1 ? group : [underOneMark(group, topic, members.length)]),
  );
}

const topics: Readonly<Record<string, string>> = {
  path: 'new behaviour',
  config: 'new behaviour',
  declarations: 'new behaviour',
  unreplicated: 'no replicas',
  consumers: 'no replicas',
  mirroring: 'no replicas',
  'dead-letters': 'dead letters',
  limits: 'limits',
  erlang: 'erlang',
};

const headings: Readonly<Record<string, string>> = {
  'new behaviour': 'RabbitMQ behaves differently after the upgrade',
  'no replicas': 'some queues are unavailable while their node is down',
  'dead letters': 'the upgrade affects dead-lettering',
  limits: 'limits and TTLs affect the conversion',
  erlang: 'check the versions of Erlang',
};

/** Each group takes the place of its first verdict. A verdict without a key stays. */
function merged(
  verdicts: readonly Verdict[],
  keyOf: (verdict: Verdict) => string | false | undefined,
  join: (group: readonly Verdict[], key: string) => readonly Verdict[],
): readonly Verdict[] {
  const groups = Map.groupBy(verdicts, (verdict) => keyOf(verdict) || verdict);
  return [...groups].flatMap(([key, group]) => (typeof key === 'string' ? join(group, key) : group));
}

/** Short advice stays on the line of its warning. A warning names its nodes only if it does not concern all of them. */
function underOneMark(group: readonly Verdict[], topic: string, members: number): Verdict {
  const nodesOf = new Map<string, readonly string[]>();
  for (const verdict of group) {
    const isShort = verdict.separator === undefined && !verdict.advice?.includes('\n');
    const { message } = toStored(isShort ? { ...verdict, separator: '. ' } : verdict);
    nodesOf.set(message, [...(nodesOf.get(message) ?? []), ...(verdict.node ? [verdict.node] : [])]);
  }
  const lines = [...nodesOf].map(([message, nodes]) =>
    nodes.length === 0 || nodes.length === members ? message : `${nodes.join(', ')}: ${message}`,
  );
  const items = lines.map((line) => `- ${line.replaceAll('\n', '\n  ')}`);
  const problem = lines.length === 1 ? lines : [`${headings[topic]}:`, ...items];
  const check = group.every((one) => one.check === group[0]?.check) ? group[0]?.check : undefined;
  // The topic takes the place of the check only in this text.
  return { check: check ?? (topic as RunCheckName), level: 'warning', problem: problem.join('\n') };
}
