import { healthCheckIfSupported } from '../../api/health.js';
import type { Path } from '../../api/management-api.js';
import { CheckFailed, NotOverHttp } from '../../errors.js';
import { nothing, type Result, value } from '../../format/result.js';
import type { Node } from '../cluster.js';

interface CheckOutputOptions {
  /** The message on success. */
  readonly successMessage: string;
  readonly json: boolean;
  readonly silent: boolean;
}

/** Runs a node's health check. Throws CheckFailed with the server's reason, or NotOverHttp if this version lacks the check. */
export async function runNodeCheck(
  node: Node,
  check: Path,
  { successMessage: well, json, silent }: CheckOutputOptions,
): Promise<Result> {
  const verdict = await healthCheckIfSupported(node.api, check);
  if (verdict === undefined) throw new NotOverHttp('this version of RabbitMQ has no such check over HTTP');
  if (!verdict.ok) {
    const { status: _, reason, ...details } = verdict.answer;
    throw new CheckFailed(silent ? '' : String(reason), { node: node.name, details: { message: reason, ...details } });
  }
  if (json) return value({ result: 'ok' });
  return silent ? nothing : value(well);
}
