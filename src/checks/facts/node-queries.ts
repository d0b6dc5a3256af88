import { ApiRefused, ApiUnavailable } from '../../api/errors.ts';
import type { Path } from '../../api/management-api.ts';
import { getOverview, identityColumns } from '../../api/overview.ts';
import { asRecord } from '../../api/shapes.ts';
import type { Node } from '../../cluster/cluster.ts';
import { requireConnection } from '../../cluster/tool-connection.ts';
import { withToolOptions } from '../../cluster/tool-words.ts';
import { CheckFailed, CliError, Interrupted, NotFound, TimedOut } from '../../errors.ts';
import { parseToolJson } from '../../machines/broker/rabbitmqctl.ts';
import { commandToType } from '../../text/advice.ts';
import { type Feature, hasFeature } from '../../versions/capabilities.ts';
import { type DoctorItem, skipped, warning } from '../doctor-item.ts';
import { type CheckName, type HealthFinding, type Outcome, outcome } from '../finding.ts';
import { type AnsweringNode, answering, type Snapshot } from './snapshot.ts';

/** A node to query over HTTP or with the node tool. */
export interface NamedNode {
  readonly name: string;
  readonly node: Node;
}

export interface ToolAnswer {
  readonly code: number;
  /** The parsed JSON output; an empty object if the tool printed no JSON. */
  readonly json: Readonly<Record<string, unknown>>;
  readonly stderr: string;
}

/**
 * Runs the node tool with JSON output. Accepts any exit code, because health checks answer with it. Throws the errors
 * of `Node.tool`, and ToolCannotConnect.
 */
export async function askNodeTool(
  { name, node }: NamedNode,
  tool: string,
  ...words: readonly string[]
): Promise<ToolAnswer> {
  const { code, stdout, stderr } = await node.tool(tool, withToolOptions(words, '--formatter', 'json'), {
    quiet: true,
    deadline: 120_000,
  });
  requireConnection(name, { code, stderr });
  // A failed check prints its JSON on stderr (observed on 3.8.9).
  return { code, json: asRecord(parseToolJson(stdout) ?? parseToolJson(stderr)), stderr: stderr.trim() };
}

/** Like `askNodeTool`, but throws CheckFailed with the node tool's output on a non-zero exit code. */
export async function askNodeToolOrThrow(
  member: NamedNode,
  tool: string,
  ...words: readonly string[]
): Promise<ToolAnswer> {
  const answer = await askNodeTool(member, tool, ...words);
  if (answer.code === 0) return answer;
  throw new CheckFailed(`${tool} ${words[0] ?? ''} failed on ${member.name} with code ${answer.code}`, {
    node: member.name,
    hint: answer.stderr || JSON.stringify(answer.json),
  });
}

/**
 * Asks the member for its current RabbitMQ version; the cache of `Node.version()` is stale after an upgrade. Throws API
 * errors.
 */
export async function runningVersion({ node }: NamedNode): Promise<string> {
  return (await getOverview(node.api, identityColumns)).rabbitmq_version ?? '';
}

/** Whether the version that the member runs now has the feature. */
export async function runsWith(member: NamedNode, feature: Feature): Promise<boolean> {
  return hasFeature(await runningVersion(member), feature);
}

/** Returns the response of a failed check; undefined if it passes, `unknown` if this version lacks it. */
export async function failedServerCheck(
  member: NamedNode,
  check: Path,
): Promise<Readonly<Record<string, unknown>> | 'unknown' | undefined> {
  try {
    await member.node.api.request('GET', check);
    return undefined;
  } catch (error) {
    if (error instanceof NotFound) return 'unknown';
    if (error instanceof ApiRefused && error.answer.status === 'failed') return error.answer;
    throw error;
  }
}

export interface NodeResults<Target, Result> {
  readonly found: readonly Result[];
  readonly unchecked: readonly { readonly node: Target; readonly error: CliError }[];
}

/**
 * Asks all nodes in parallel and keeps their order. `onFailure` may turn a node's error into a result; otherwise the
 * node counts as unchecked. Throws only for an interruption or a bug.
 */
export async function askEach<Target, Result>(
  nodes: readonly Target[],
  ask: (node: Target) => Promise<readonly Result[]>,
  onFailure?: (node: Target, error: CliError) => Result | undefined,
): Promise<NodeResults<Target, Result>> {
  const results = await Promise.all(
    nodes.map(async (node): Promise<NodeResults<Target, Result>> => {
      try {
        return { found: await ask(node), unchecked: [] };
      } catch (error) {
        if (!(error instanceof CliError) || error instanceof Interrupted) throw error;
        const result = onFailure?.(node, error);
        return result === undefined ? { found: [], unchecked: [{ node, error }] } : { found: [result], unchecked: [] };
      }
    }),
  );
  return { found: results.flatMap(({ found }) => found), unchecked: results.flatMap(({ unchecked }) => unchecked) };
}

/**
 * Runs a check in parallel on each answering node. A timeout becomes a finding; a node that cannot provide the data
 * counts as not checked.
 */
export async function eachNode(
  { nodes }: Pick<Snapshot, 'nodes'>,
  check: CheckName,
  ask: (node: AnsweringNode) => Promise<readonly HealthFinding[]>,
): Promise<Outcome> {
  const { found, unchecked } = await askEach(answering(nodes), ask, ({ name }, error) =>
    isUnanswered(error) ? unanswered(check, name, error) : undefined,
  );
  return outcome(
    found,
    unchecked.map(({ node, error }) => ({ check, node: node.name, reason: error.message })),
  );
}

/** Like `eachNode`, but asks only the first answering node about the whole cluster. */
export async function firstNode(
  { nodes }: Pick<Snapshot, 'nodes'>,
  check: CheckName,
  ask: (node: AnsweringNode) => Promise<readonly HealthFinding[]>,
): Promise<Outcome> {
  return eachNode({ nodes: answering(nodes).slice(0, 1) }, check, ask);
}

/** The node answered a moment ago, so a request that hangs or fails now indicates a problem. */
export const isUnanswered = (error: CliError): boolean => error instanceof ApiUnavailable || error instanceof TimedOut;

export const unanswered = (check: CheckName, node: string, error: CliError): HealthFinding => ({
  check,
  node,
  level: 'warning',
  problem: `did not answer this check: ${error.message}`,
  advice: `Try again, with a longer --timeout if the node is busy. Check its log: ${commandToType('log_tail', [], { node })}`,
});

/** For `doctor`: a probe that hangs or breaks is a finding. One that could not be tried, as without a permission, is not checked. */
export const withoutResult = (name: string, error: CliError): DoctorItem =>
  isUnanswered(error)
    ? warning(
        name,
        `did not answer this check: ${error.message}`,
        'Try again. If it fails again, check the load, the disks and the log of that machine.',
      )
    : skipped(name, `not checked: ${error.message}`);
