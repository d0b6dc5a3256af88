import { setTimeout as sleep } from 'node:timers/promises';
import { type HealthCheckResponse, healthCheckIfSupported } from '../api/health.js';
import type { ManagementApi, Path } from '../api/management-api.js';
import { CheckFailed, NotOverHttp } from '../errors.js';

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
    const verdict = await healthCheckIfSupported(api, check);
    if (verdict === undefined) throw new NotOverHttp(`before 3.8.10 HTTP has no ${lacks}`);
    if (verdict.ok) return verdict;
    if (Date.now() >= end) {
      throw new CheckFailed('time is up', { hint: `After ${seconds} s: ${String(verdict.answer.reason ?? '')}` });
    }
    await sleep(Math.min(500, Math.max(0, end - Date.now())), undefined, { signal });
  }
}
