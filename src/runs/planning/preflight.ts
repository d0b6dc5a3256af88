import { messageOf } from '../../checks/finding.ts';
import type { RunCheckName } from '../../checks/preflight/run-checks.ts';
import { type Check, uncheckedBlocker, type Verdict } from '../../checks/preflight/verdict.ts';
import { countByNode, hasLeader } from '../../checks/survey/baseline.ts';
import {
  customDataBase,
  initialProgress,
  type MemberSurvey,
  type NodeProgress,
  type Survey,
} from '../../checks/survey/survey.ts';
import { takeSurvey } from '../../checks/survey/take-survey.ts';
import type { Cluster } from '../../cluster/cluster.ts';
import type { Member } from '../../cluster/stored-runs/member.ts';
import type { RunOptions } from '../../cluster/stored-runs/run-options.ts';
import { matchingNode } from '../../config/addresses.ts';
import { CliError, UsageError } from '../../errors.ts';
import { nearest } from '../../text/nearest.ts';
import type { PlanResult } from '../engine/procedure.ts';
import type { NodePlan } from '../records/plan.ts';
import { notePlugins } from './note-plugins.ts';
import { readBaseline, withBaseline } from './with-baseline.ts';

/** How to evaluate a plan. */
export interface PlanRules {
  readonly checks: Readonly<Record<string, Check>>;
  /** Returns a node's progress before the run starts. */
  readonly standing?: (
    surveyed: MemberSurvey,
    options: RunOptions,
    survey: Survey,
  ) => NodeProgress | Promise<NodeProgress>;
  /** For a run that may start without a baseline: the verdicts that then replace the blocker. */
  readonly withoutBaseline?: readonly Verdict[];
}

/**
 * Builds the plan and runs the preflight. Changes nothing. Throws UsageError for a non-member, DataError for an
 * ambiguous name, and errors from listing the members.
 */
export async function makePlan(
  cluster: Cluster,
  members: readonly Member[],
  requested: RunOptions,
  { checks, standing = initialProgress, withoutBaseline }: PlanRules,
): Promise<PlanResult> {
  const options = withFullNames(members, requested);
  const chosen = new Set(options.nodes ?? members.map(({ name }) => name));
  const survey = await takeSurvey(cluster, members, options);
  const turns = survey.members.filter(({ name }) => chosen.has(name));
  const [checked, noted, baseline, standings] = await Promise.all([
    preflight(survey, options, checks),
    notePlugins(turns, options.kind),
    readBaseline(cluster, members, survey.queues),
    Promise.all(turns.map((surveyed) => standing(surveyed, options, survey))),
  ]);
  const queues = survey.queues ?? [];
  const leaders = countByNode(queues.filter(hasLeader));
  const nodes = turns
    .map((surveyed, index) =>
      nodePlan(
        surveyed,
        standings[index] ?? 'to-do',
        survey.queues === undefined ? null : (leaders[surveyed.name] ?? 0),
      ),
    )
    .map((node) => (noted.had.has(node.name) ? { ...node, had: noted.had.get(node.name) } : node))
    .toSorted(inTurnOrder(countByNode(queues)));
  const plan = {
    cluster: cluster.name,
    options,
    nodes,
    members: members.map(({ name }) => name),
    alreadyDone: nodes.filter(({ standing }) => standing === 'done').length,
  };
  const verdicts = [...checked, ...applyOverrides(noted.verdicts, options)];
  if (baseline instanceof CliError && withoutBaseline) return { plan, verdicts: [...verdicts, ...withoutBaseline] };
  return withBaseline({ plan, verdicts }, baseline);
}

/** Finished nodes need no turn. The node with the most queues and leaders comes last, so that leaders move only once. */
function inTurnOrder(queues: Readonly<Record<string, number>>): (one: NodePlan, other: NodePlan) => number {
  const load = ({ name }: NodePlan) => queues[name] ?? 0;
  const rank = ({ standing }: NodePlan) => (standing === 'done' ? 0 : standing === 'half-way' ? 1 : 2);
  return (one, other) => rank(one) - rank(other) || load(one) - load(other) || (one.name < other.name ? -1 : 1);
}

/** Expands `mq2` to `rabbit@mq2`: later steps and the journal use full names. */
function withFullNames(members: readonly Member[], options: RunOptions): RunOptions {
  if (options.nodes === undefined) return options;
  const names = members.map(({ name }) => name);
  const nodes = options.nodes.map((word) => {
    const name = matchingNode(word, names, true);
    if (name !== undefined) return name;
    const likely = nearest(word, names);
    throw new UsageError(`${word} is not a member of this cluster`, {
      hint: likely === undefined ? `Members: ${names.join(', ')}.` : `Did you mean ${likely}?`,
    });
  });
  return { ...options, nodes };
}

function nodePlan(surveyed: MemberSurvey, standing: NodeProgress, leaders: number | null): NodePlan {
  const { installed, candidate, changes, probe, overview } = surveyed;
  const dataBase = customDataBase(surveyed);
  return {
    name: surveyed.name,
    standing,
    from: overview?.rabbitmq_version ?? installed?.rabbitmq ?? '',
    installed: installed?.version ?? '',
    ...(candidate !== undefined && { candidate }),
    ...(surveyed.erlang !== undefined && { erlang: surveyed.erlang }),
    changes: changes ?? [],
    leaders,
    ...(probe?.instance !== undefined && { instance: probe.instance }),
    packages: installed?.packages ?? [],
    held: installed?.held ?? false,
    ...(surveyed.disk?.canBeKept === false && { dataElsewhere: true }),
    ...(surveyed.disk?.moved !== undefined && { movedData: surveyed.disk.moved }),
    ...(dataBase !== undefined && { dataBase }),
    ...(surveyed.disk?.freeLimit !== undefined && { diskFreeLimit: surveyed.disk.freeLimit }),
  };
}

/** Runs all checks in parallel and applies the operator's overrides. A check that cannot run is a blocker. */
export async function preflight(
  survey: Survey,
  options: RunOptions,
  checks: Readonly<Record<string, Check>>,
): Promise<readonly Verdict[]> {
  const found = await Promise.all(
    Object.entries(checks).map(async ([name, check]) => {
      try {
        return await check(survey, options);
      } catch (error) {
        if (!(error instanceof CliError)) throw error;
        return [uncheckedVerdict(name, error)];
      }
    }),
  );
  return applyOverrides(found.flat(), options);
}

/** Turns overridden blockers into warnings that name the override. */
export function applyOverrides(verdicts: readonly Verdict[], { overrides }: RunOptions): readonly Verdict[] {
  return verdicts.map((verdict) => {
    const { level, override, problem, advice } = verdict;
    if (level !== 'blocker' || override === undefined || !overrides.includes(override)) return verdict;
    const note = `${messageOf(verdict).includes('\n') ? '\n' : ' '}(overridden by --allow-${override})`;
    if (advice === undefined) return { ...verdict, level: 'warning', problem: `${problem}${note}` };
    return { ...verdict, level: 'warning', advice: `${advice}${note}` };
  });
}

/** A check that throws is named by its key in the operation's list. */
function uncheckedVerdict(key: string, error: CliError): Verdict {
  const { node } = error;
  return { check: key as RunCheckName, ...uncheckedBlocker(error), ...(node !== undefined && { node }) };
}
