import { setTimeout as sleep } from 'node:timers/promises';
import { checkAlarms, type HealthCheckResponse } from '../api/health.ts';
import type { ManagementApi, Path } from '../api/management-api.ts';
import { listNodes } from '../api/nodes.ts';
import { asRecord } from '../api/shapes.ts';
import type { Node } from '../cluster/cluster.ts';
import { wholeHealthCheck } from '../cluster/visibility.ts';
import { CheckFailed, CheckReport, NotFound, NotOverHttp } from '../errors.ts';
import { nothing, type Result, value } from '../format/result.ts';
import type { Alarm } from './cluster-status.ts';

interface CheckOutputOptions {
  /** The message on success. */
  readonly successMessage: string;
  /** The node tool's message on failure, from the server's answer. */
  readonly failureMessage: (answer: HealthCheckResponse['answer']) => string;
  readonly json: boolean;
  readonly silent: boolean;
}

/** Runs a node's health check. Throws CheckFailed with the server's reason, or NotOverHttp if this version lacks the check. */
export async function runNodeCheck(
  node: Node,
  check: Path,
  { successMessage: well, failureMessage, json, silent }: CheckOutputOptions,
): Promise<Result> {
  const verdict = await wholeHealthCheck(node.api, check);
  if (verdict === undefined) throw new NotOverHttp('this version of RabbitMQ has no such check over HTTP');
  if (!verdict.ok) {
    const { status: _, reason, ...details } = verdict.answer;
    const message = failureMessage(verdict.answer);
    const facts = { node: node.name, hint: String(reason), details: { message, ...details } };
    throw new CheckFailed(silent ? '' : message, facts);
  }
  if (json) return value({ result: 'ok' });
  return silent ? nothing : value(well);
}

/** The node tool's report of a failed check of queues: a line with the `effect` for each, or in JSON the `message`. */
export function endangeredQueuesError(
  node: Node,
  { answer: { queues } }: HealthCheckResponse,
  { effect, message, silent }: { readonly effect: string; readonly message: string; readonly silent: boolean },
): CheckFailed {
  const lines = (Array.isArray(queues) ? queues : []).map((queue) => `${asRecord(queue).readable_name} ${effect}`);
  return new CheckReport(silent ? '' : lines.join('\n') || message, { node: node.name, details: { message, queues } });
}

/** `seconds` is the timeout; `lacks` completes "HTTP has no …". */
export interface HealthPollOptions {
  readonly check: Path;
  readonly seconds: number;
  readonly signal: AbortSignal;
  readonly lacks: string;
}

/**
 * Polls a health check until it passes. Throws CheckFailed with the server's reason on timeout, and NotOverHttp if this
 * version lacks the check.
 */
export async function pollHealthCheck(
  api: ManagementApi,
  { check, seconds, signal, lacks }: HealthPollOptions,
): Promise<HealthCheckResponse> {
  const end = Date.now() + seconds * 1000;
  for (;;) {
    const verdict = await wholeHealthCheck(api, check);
    if (verdict === undefined) throw new NotOverHttp(`before 3.8.10 HTTP has no ${lacks}`);
    if (verdict.ok) return verdict;
    if (Date.now() >= end) {
      throw new CheckFailed('time is up', { hint: `After ${seconds} s: ${String(verdict.answer.reason ?? '')}` });
    }
    await sleep(Math.min(500, Math.max(0, end - Date.now())), undefined, { signal });
  }
}

/** Why a check of a node's importance to its peers does not apply, in the node tool's text and JSON wording. */
export interface CheckExemption {
  readonly text: string;
  readonly json: string;
}

/** The server gives a reason only for a single-node cluster (rabbit_mgmt_wm_health_check_node_is_quorum_critical). */
export function singleNodeExemption(reason: string, node: string): CheckExemption | undefined {
  if (reason !== 'single node cluster') return undefined;
  const end = 'seems to be the only one in a single node cluster, the check does not apply';
  return { text: `Node ${node} ${end}`, json: `Target node ${end}` };
}

/**
 * Returns all alarms of the cluster from the health check, which also covers file descriptors. Before 3.8.10, uses
 * /api/nodes instead. Throws CheckFailed if the check fails without naming an alarm, and NotOverHttp if a node reports
 * no alarm state.
 */
export async function getAlarms(api: ManagementApi): Promise<readonly Alarm[]> {
  try {
    return (await checkAlarms(api)).map(({ node = '', resource }) => ({
      node: String(node),
      resource: resources[String(resource)] ?? 'file_descriptors',
    }));
  } catch (error) {
    if (!(error instanceof NotFound)) throw error;
    const nodes = await listNodes(api, ['name', 'running', 'mem_alarm', 'disk_free_alarm']);
    const silent = nodes.find(
      ({ running, mem_alarm, disk_free_alarm }) => running && !(isReported(mem_alarm) && isReported(disk_free_alarm)),
    );
    // A node without statistics reports no alarms even if it has some.
    if (silent !== undefined) throw new NotOverHttp(`${silent.name} does not report its alarms over HTTP`);
    return nodes.flatMap(({ name = '', mem_alarm, disk_free_alarm }) => [
      ...(mem_alarm === true ? [{ node: name, resource: 'memory' as const }] : []),
      ...(disk_free_alarm === true ? [{ node: name, resource: 'disk' as const }] : []),
    ]);
  }
}

/** The health check's resource names (seen on 4.0.5). */
const resources: Readonly<Record<string, Alarm['resource']>> = { memory: 'memory', disk: 'disk', 'disk space': 'disk' };

const isReported = (alarm: unknown): boolean => typeof alarm === 'boolean';
