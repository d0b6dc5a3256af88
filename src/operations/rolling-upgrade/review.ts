// The first lines of an upgrade's plan answer the questions of a change review.

import { khepriStall } from '../../checks/preflight/khepri.ts';
import { isErlangOnly, type RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { erlangIn, incomingErlang } from '../../machines/packages/erlang-packages.ts';
import { rabbitVersion } from '../../machines/packages/package-manager.ts';
import type { Plan } from '../../runs/records/plan.ts';
import { commandToType } from '../../text/advice.ts';

type Topic = 'Versions' | 'Packages' | 'Time' | 'Downtime' | 'Rollback' | 'Questions' | 'Decisions';

/** Each topic has its lines beside it. An empty topic is left out. */
export const reviewLines = (review: Partial<Record<Topic, readonly (string | false)[]>>): readonly string[] =>
  Object.entries(review).flatMap(([topic, all]) =>
    all.filter(Boolean).map((line, index) => `${(index === 0 ? `${topic}:` : '').padEnd(11)}${line}`),
  );

/** The review of an upgrade in one hop. A hop of a longer way has none, because the way has answered it. */
export function upgradeReview({ options, nodes, members }: Plan): readonly string[] {
  const turns = nodes.filter(({ standing }) => standing !== 'done');
  if (options.partOf !== undefined || turns.length === 0) return [];
  const isFullStop = options.kind === 'upgrade-all-at-once';
  const rabbitmq = [turns.map(({ from }) => from), turns.map(({ candidate = '' }) => rabbitVersion(candidate))];
  const erlang = [
    turns.map(({ packages }) => erlangIn(packages)),
    turns.map(({ packages, changes }) => erlangIn(incomingErlang(changes)) ?? erlangIn(packages)),
  ];
  const [before, after] = [0, 1].map((side) => ({
    rabbitmq: together(rabbitmq[side]),
    erlang: together(erlang[side]),
  }));
  return reviewLines({
    Versions: [versionsLine([before?.rabbitmq, after?.rabbitmq], [before?.erlang, after?.erlang])],
    Time: [timeLine(runSeconds(options, isFullStop ? 1 : turns.length), options)],
    Downtime: [
      isFullStop
        ? 'the whole cluster, from the first stop until the nodes have booted'
        : stopsLine(turns.length, members.length),
      options.khepri && `The run enables Khepri at its end. ${khepriStall}`,
    ],
    Rollback: [
      `A node can return to its old packages only until the new ${isErlangOnly(options) ? 'Erlang' : 'version'} has booted on it.`,
      backupAdvice(),
    ],
    Questions: [confirmationLine(options)],
    Decisions: runChoices(options, isFullStop ? 1 : turns.length),
  });
}

const together = (versions: readonly (string | undefined)[] = []): string =>
  [...new Set(versions.filter(Boolean))].join(' and ');

/** `RabbitMQ 3.13.7 → 4.2.5; Erlang stays 26.2.5`. */
export function versionsLine(...both: readonly (readonly (string | undefined)[])[]): string {
  const [rabbitmq, erlang] = both.map((versions) => {
    const steps = versions.map((one) => one || 'unknown').filter((one, index, all) => one !== all[index - 1]);
    return steps.length === 1 && steps[0] !== 'unknown' ? `stays ${steps[0]}` : steps.join(' → ');
  });
  return `RabbitMQ ${rabbitmq}; Erlang ${erlang}`;
}

/** The estimates of a plan, in seconds, for small idle machines. */
export const usualSeconds = { turn: 45, aroundTurns: 30, trial: 60, aroundConversion: 20 } as const;

export const runSeconds = ({ soak, trial }: RunOptions, turns: number): number =>
  turns * (usualSeconds.turn + soak) + usualSeconds.aroundTurns + (trial ? usualSeconds.trial : 0);

/** An overloaded machine needs up to three times as long. */
export function timeLine(seconds: number, { hookBefore, hookAfter, coldBackup, drainQueues }: RunOptions): string {
  const minutes = Math.ceil(seconds / 60);
  const others = [
    'the time to copy and synchronise large queues',
    (hookBefore ?? hookAfter) && 'your hooks',
    coldBackup && 'the backups',
    drainQueues && 'emptying the queues',
  ].filter(Boolean);
  return `about ${minutes} min, or ${3 * minutes} min on busy machines, plus ${others.join(', ')}`;
}

export const stopsLine = (stops: number, members: number): string =>
  members === 1
    ? `the only node is down ${stops === 1 ? 'once' : `${stops} times`}, until it has booted again`
    : `${counted(stops, 'node stop')}, one at a time; each disconnects that node's clients`;

export const backupAdvice = (): string => `Take a backup first: ${commandToType('backup', ['DIRECTORY'])}`;

export function confirmationLine({ featureFlags, canary }: RunOptions): string {
  const asks =
    featureFlags === 'ask'
      ? "The run asks before it starts, and before it enables the target's feature flags. --yes answers both."
      : 'The run asks before it starts. --yes answers that question.';
  return canary === undefined ? asks : `${asks} Even with --yes, it waits for you after ${counted(canary, 'node')}.`;
}

/** What the operator can choose for any upgrade: each line says what will happen, and ends with its option. */
export function runChoices({ featureFlags, canary, overrides, via }: RunOptions, turns: number) {
  const leave = via === undefined ? 'To leave them off: --feature-flags leave' : undefined;
  const flags = {
    ask: `Feature flags cannot be disabled again. ${leave ?? "To enable the target's flags without a question: --feature-flags enable"}`,
    enable: `The run enables the feature flags, which cannot be undone. ${leave ?? 'To be asked at the end: --feature-flags ask'}`,
    leave: 'The run enables no feature flags. To enable them: --feature-flags enable',
  }[featureFlags];
  return [
    flags,
    canary === undefined &&
      turns > 1 &&
      'The run does not wait for you between nodes. To check the first node yourself: --canary 1',
    overrides.length > 0 && `You have accepted the risks of ${overrides.map((name) => `--allow-${name}`).join(', ')}.`,
  ];
}
