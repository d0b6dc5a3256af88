// The text of a way's plan: the answers for a change review, then the steps. `--details` adds the rest.

import { joinNames } from '../../checks/finding.ts';
import { khepriStall } from '../../checks/preflight/khepri.ts';
import type { Verdict } from '../../checks/preflight/verdict.ts';
import { upgradeCommand } from '../../cluster/stored-runs/command-line.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { counted } from '../../format/prose.ts';
import { duration } from '../../format/time-text.ts';
import { isErlangPackage } from '../../machines/packages/erlang-packages.ts';
import type { PackageChange } from '../../machines/packages/package-manager.ts';
import { highDeliveryLimit } from '../../run-options/conversion.ts';
import type { Speed } from '../../runs/migration/plan/speed.ts';
import { type MigrationStep, stepTitle, type WayStep } from '../../runs/records/way.ts';
import { joinFirst } from '../../text/first-few.ts';
import {
  backupAdvice,
  confirmationLine,
  reviewLines,
  runChoices,
  runSeconds,
  stopsLine,
  timeLine,
  usualSeconds,
  versionsLine,
} from '../rolling-upgrade/review.ts';
import { type LaterTypes, policyChanges } from './remains.ts';

export interface WayFacts {
  readonly options: RunOptions;
  readonly steps: readonly WayStep[];
  readonly verdicts: readonly Verdict[];
  readonly members: number;
  readonly erlang: string | undefined;
  /** The package changes of each hop, on all nodes. Undefined if a node did not report them. */
  readonly changes: readonly (readonly PackageChange[] | undefined)[];
  readonly laterTypes: LaterTypes;
  readonly speed: Speed | undefined;
}

export function planLines(facts: WayFacts): readonly string[] {
  const { options, steps } = facts;
  if (steps.length === 0) return [];
  if (options.details) return [...review(facts), '', ...steps.flatMap(fullLines)];
  const subject = steps.some(({ state }) => state === 'policies') ? 'the queues and policies' : 'all details';
  const command = upgradeCommand(
    options,
    { 'skip-trial': !options.trial && !options.byEngine, measure: options.measure, details: true },
    ['plan'],
  );
  return [...review(facts), '', ...steps.flatMap(briefLines), `For ${subject}: ${command}`];
}

function review(facts: WayFacts): readonly string[] {
  const { options, steps, members } = facts;
  const hops = steps.filter((step) => step.state === 'hop');
  const stops = members * steps.filter(({ state }) => state === 'hop' || state === 'restart').length;
  const khepri = steps.findIndex((step) =>
    step.state === 'flags' ? step.flags.includes('khepri_db') : step.state === 'hop' && step.khepri,
  );
  const seconds = steps.reduce((sum, step) => sum + secondsOf(step, facts), 0);
  return reviewLines({
    Versions: [
      versionsLine([hops[0]?.from, ...hops.map(({ to }) => to)], [facts.erlang, ...hops.map(({ erlang }) => erlang)]),
    ],
    Packages: hops.map((hop, index) => otherPackages(steps.indexOf(hop) + 1, facts.changes[index])),
    Time: [timeLine(seconds, options)],
    Downtime: [
      lockOuts(facts),
      `${stopsLine(stops, members)}${khepri < 0 ? '' : `. Step ${khepri + 1} enables Khepri. ${khepriStall}`}`,
    ],
    Rollback: [rollbackLine(steps), backupAdvice()],
    Questions: [confirmationLine(options)],
    Decisions: [...conversionChoices(facts), ...runChoices(options, members)],
  });
}

function secondsOf(step: WayStep, { options, members }: WayFacts): number {
  if (step.state === 'hop') return runSeconds(options, members);
  if (step.state === 'restart') return runSeconds({ ...options, ...(!step.put && { trial: false }) }, members);
  return step.state === 'migrate' ? usualSeconds.aroundConversion + (step.outageSeconds ?? 0) : 0;
}

function otherPackages(step: number, changes: readonly PackageChange[] | undefined): string | false {
  if (changes === undefined) return `the package changes of step ${step} are unknown`;
  const others = changes.filter(({ name, to }) => name !== 'rabbitmq-server' && !(isErlangPackage(name) && to));
  const verbOf = ({ from, to }: PackageChange) => (!to ? 'removes' : from ? 'upgrades' : 'installs');
  const parts = ['upgrades', 'removes', 'installs'].flatMap((verb) => {
    const names = new Set(others.filter((one) => verbOf(one) === verb).map(({ name }) => name));
    return names.size === 0 ? [] : `${verb} ${[...names].join(', ')}`;
  });
  return parts.length > 0 && `step ${step} also ${parts.join('; ')}`;
}

const migrationsIn = (steps: readonly WayStep[]): readonly MigrationStep[] =>
  steps.filter((step) => step.state === 'migrate');

function lockOuts({ steps, options, speed }: WayFacts): string | false {
  const times = migrationsIn(steps)
    .toSorted((one, other) => (other.outageSeconds ?? 0) - (one.outageSeconds ?? 0))
    .map(({ vhost, outageSeconds }) => `${vhost} for about ${duration(outageSeconds ?? 0)}`);
  const basis =
    speed?.source === 'measured' ? 'as measured on this cluster' : 'estimated; plan --measure measures this cluster';
  const all = joinFirst(times, options.details ? times.length : 10);
  return (
    times.length > 0 &&
    `While queues are converted, clients cannot connect to ${all} (${basis}). They get error 530, after which some libraries stop reconnecting.`
  );
}

/** The plugin, the relaxed check and a restart can be taken back by hand. */
function rollbackLine(steps: readonly WayStep[]): string {
  const first = steps.findIndex(({ state }) => ['flags', 'migrate', 'policies', 'hop'].includes(state));
  const hop = steps.find((step) => step.state === 'hop');
  const number = steps.findIndex(({ state }) => state === 'hop') + 1;
  const ofNode = `In step ${number}, a node can return to ${hop?.from} only until ${hop?.to} has booted on it.`;
  return steps[first] === hop
    ? `${ofNode} No later step can be undone.`
    : `Step ${first + 1} is the first that cannot be undone. abort ends the upgrade, but keeps the finished steps. ${ofNode}`;
}

/** Each line says what will happen, and ends with the option that changes it. */
function conversionChoices({ options, steps, verdicts, laterTypes: { classic, quorum } }: WayFacts) {
  const { deliveryLimit = highDeliveryLimit, deadLetterStrategy } = options.conversion ?? {};
  const converts = migrationsIn(steps).length > 0;
  const warns = (rule: Verdict['rule']) => verdicts.some((one) => one.rule === rule);
  const later = 'queues that are declared afterwards without a type';
  // The option belongs to the conversion.
  const change = (text: string) => (options.migrateQueues ? ` ${text}` : '');
  return [
    classic.length > 0 &&
      `In ${joinNames(classic)}, ${later} have no replicas.${change('To make them quorum queues: --default-queue-type quorum')}`,
    quorum.length > 0 &&
      `In ${joinNames(quorum)}, ${later} are quorum queues.${converts ? ' To keep them classic: --default-queue-type classic' : ''}`,
    warns('consumed-expiring') &&
      'Expiring queues with consumers stay classic. To convert them too: --default-queue-type quorum',
    converts &&
      `Converted queues without a delivery limit get ${deliveryLimit === 'default' ? "the broker's default" : `a limit of ${deliveryLimit}`}. To choose another: --delivery-limit N`,
    warns('at-most-once') &&
      "A node's stop can lose the dead letters of converted queues. To prevent that: --dead-letter-strategy at-least-once",
    converts &&
      deadLetterStrategy === 'at-least-once' &&
      'Converted queues keep a dead letter until its target has confirmed it (--dead-letter-strategy at-least-once).',
  ];
}

const numbered = (number: string, title: string): string => `  ${`${number}.`.padEnd(3)} ${title}`;

const indented = (details: readonly string[]): readonly string[] =>
  details.flatMap((text) => text.split('\n')).map((line) => `        ${line}`);

const fullLines = (step: WayStep, index: number): readonly string[] => [
  numbered(`${index + 1}`, stepTitle(step)),
  ...indented(step.details),
];

/** The conversions follow each other, and share a line. New settings are never shortened. */
function briefLines(step: WayStep, index: number, steps: readonly WayStep[]): readonly string[] {
  const line = (rest: string) => [numbered(`${index + 1}`, `${stepTitle(step)}${rest}`)];
  if (step.state === 'restart' || step.state === 'flags' || (step.state === 'hop' && step.put))
    return fullLines(step, index);
  if (step.state === 'hop') return line(`, then enable its feature flags${step.khepri ? ' and Khepri' : ''}`);
  if (step.state === 'relaxed-check') return line(step.files?.length ? `: writes ${joinNames(step.files)}` : '');
  if (step.state === 'policies') return line(`: ${policyChanges([step], ['deletes', 'replaces', 'adds'])}`);
  if (step.state !== 'migrate') return line('');
  const all = migrationsIn(steps);
  if (all.length === 1) return line(`: ${counted(step.queues, 'queue')}`);
  const counts = joinFirst(
    all.map(({ vhost, queues }) => `${queues} in ${vhost}`),
    10,
  );
  return step === all[0]
    ? [numbered(`${index + 1}-${index + all.length}`, `convert the mirrored queues: ${counts}`)]
    : [];
}
