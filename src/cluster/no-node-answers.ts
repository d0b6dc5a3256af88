import { Unavailable } from '../errors.js';

/** None of several nodes answered. `why` comes from their errors, preferring `tls`, then `server`. */
export class NoNodeAnswers extends Unavailable {
  readonly why: string | undefined;
  readonly failures: readonly { readonly node: string; readonly error: Unavailable }[];

  private constructor(message: string, failures: NoNodeAnswers['failures']) {
    super(message, {
      reached: failures.some(({ error }) => error.reached),
      cause: failures[0]?.error,
      ...(failures[0]?.error.hint !== undefined && { hint: failures[0].error.hint }),
    });
    this.failures = failures;
    const reasons = failures.map(({ error }) => reasonCode(error));
    this.why = ['tls', 'server'].find((reason) => reasons.includes(reason)) ?? reasons[0];
  }

  /** Combines the failures. A single node's error is returned unchanged. */
  static of(
    cluster: string,
    failed: readonly { readonly candidate: { readonly name: string }; readonly error: Unavailable }[],
  ): Unavailable {
    const [first, ...others] = failed;
    if (first === undefined) return new Unavailable(`${cluster} has no nodes to connect to`);
    if (others.length === 0) return first.error;
    const list = failed.map(({ candidate, error }) => `${candidate.name} (${shortReason(error)})`).join(', ');
    return new NoNodeAnswers(
      `no node of ${cluster} answers: ${list}`,
      failed.map(({ candidate, error }) => ({ node: candidate.name, error })),
    );
  }
}

const reasonLabels: Readonly<Record<string, string>> = {
  refused: 'connection refused',
  unreachable: 'unreachable',
  name: 'unknown host',
  timeout: 'connection timed out',
  cut: 'connection lost',
  tls: 'TLS failed',
  'not-json': 'not JSON',
  'not-management': 'not a management API',
};

/** Returns a brief reason, for a list of failures. */
export function shortReason(error: Unavailable): string {
  if (reasonCode(error) === 'timeout' && error.reached) return 'no answer in time';
  return reasonLabels[reasonCode(error) ?? ''] ?? error.message.split('\n', 1)[0] ?? '';
}

function reasonCode(error: unknown): string | undefined {
  const why = (error as { why?: unknown } | undefined)?.why;
  return typeof why === 'string' ? why : undefined;
}
