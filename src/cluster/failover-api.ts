import type { ManagementApi, Method, Path, RequestOptions } from '../api/management-api.ts';
import { stopwatch } from '../async/clock.ts';
import { CheckFailed, DataError, NotPermitted, Unavailable } from '../errors.ts';
import { InMinority, WaitsForPeer } from './sick-errors.ts';

export interface FailoverCandidate {
  readonly name: string;
  readonly api: ManagementApi;
  /** Takes the requests for `api`, and fails those that another member should get (member-watch.ts). */
  readonly watched?: ManagementApi | undefined;
}

export interface FailoverOptions {
  /** The cluster name, for messages. */
  readonly name: string;
  /** In order of preference; at least one. */
  readonly candidates: readonly FailoverCandidate[];
  /** Fetches unconfigured members from a responding node; may throw. */
  readonly discover: (api: ManagementApi) => Promise<readonly FailoverCandidate[]>;
  readonly warn: (line: string) => void;
  /** Timeout in ms for a request, across all nodes tried. */
  readonly deadline?: number | undefined;
}

interface FailedAttempt {
  readonly candidate: FailoverCandidate;
  readonly error: Unavailable;
}

/**
 * An API that fails over between nodes. Each node gets half of the remaining deadline, or 30 s without one; the last
 * node gets all the rest. A read fails over on Unavailable, a write only if it was never sent. Refusals (400, 401, 404,
 * 409) are final. The node that answered is tried first afterwards.
 */
export class FailoverApi implements ManagementApi {
  readonly #options: FailoverOptions;
  #candidates: readonly FailoverCandidate[];
  #warned = new Set<string>();
  #avoided: readonly string[] = [];
  #answers = 0;
  #answering: ManagementApi | undefined;
  #discovery: Promise<void> | undefined;

  constructor(options: FailoverOptions) {
    this.#options = options;
    this.#candidates = options.candidates;
  }

  get url(): string {
    return this.#candidates[0]?.api.url ?? '';
  }

  /** The API that answered last, even with a refusal; undefined before any answer. */
  get answering(): ManagementApi | undefined {
    return this.#answering;
  }

  /** These nodes are asked last, even if one of them has answered. */
  avoid(names: readonly string[]): void {
    this.#avoided = names;
  }

  request(method: Method, path: Path, options?: RequestOptions): Promise<unknown> {
    return this.#tryEachNode(method, options, (api, limits) => api.request(method, path, { ...options, ...limits }));
  }

  stream(method: Method, path: Path, options?: RequestOptions): AsyncIterable<Uint8Array> {
    return this.#streamChunks(method, options, (api, limits) => api.stream(method, path, { ...options, ...limits }));
  }

  items(path: Path, options?: RequestOptions): AsyncIterable<readonly unknown[]> {
    return this.#streamChunks('GET', options, (api, limits) => api.items(path, { ...options, ...limits }));
  }

  async *#streamChunks<T>(
    method: Method,
    options: RequestOptions | undefined,
    open: (api: ManagementApi, limits: AttemptTimeouts) => AsyncIterable<T>,
  ): AsyncGenerator<T, void> {
    // No failover after the first chunk: it would mix two responses.
    const { first, rest } = await this.#tryEachNode(method, options, async (api, limits) => {
      const chunks = open(api, limits)[Symbol.asyncIterator]();
      return { first: await chunks.next(), rest: chunks };
    });
    try {
      for (let next = first; !next.done; next = await rest.next()) yield next.value;
    } finally {
      await rest.return?.();
    }
  }

  async close(): Promise<void> {
    // Close the nodes first to abort pending requests: discovery may be waiting for a hung node.
    const open = this.#candidates;
    await closeAll(open);
    await this.#discovery;
    await closeAll(this.#candidates.filter((candidate) => !open.includes(candidate)));
  }

  async #tryEachNode<T>(
    method: Method,
    options: RequestOptions | undefined,
    send: (api: ManagementApi, limits: AttemptTimeouts) => Promise<T>,
  ): Promise<T> {
    const failed: FailedAttempt[] = [];
    const rank = ({ name }: FailoverCandidate) => Number(this.#avoided.includes(name));
    const candidates = this.#candidates.toSorted((one, other) => rank(one) - rank(other));
    let remaining = options?.deadline ?? this.#options.deadline;
    for (const [index, candidate] of candidates.entries()) {
      const limits = attemptTimeouts(remaining, index === candidates.length - 1);
      const elapsed = stopwatch();
      try {
        const answer = await send(candidate.watched ?? candidate.api, limits);
        this.#recordAnswer(candidate, failed);
        return answer;
      } catch (error) {
        if (!(error instanceof Unavailable)) {
          if (isAnswer(error)) this.#recordAnswer(candidate, failed);
          throw error;
        }
        // Deduct at most this node's share, so that a password prompt does not use up the other nodes' time.
        if (remaining !== undefined) remaining -= Math.min(elapsed(), limits.failoverTimeout ?? 0);
        failed.push({ candidate, error });
        if (options?.signal?.aborted || (method !== 'GET' && error.reached)) throw error;
      }
    }
    throw NoNodeAnswers.of(this.#options.name, failed);
  }

  #recordAnswer(candidate: FailoverCandidate, failed: readonly FailedAttempt[]): void {
    for (const { candidate: silent, error } of failed) {
      if (this.#warned.has(silent.name)) continue;
      this.#warned.add(silent.name);
      const fault =
        error instanceof InMinority ? error.message : `${silent.name} does not answer (${shortReason(error)})`;
      this.#options.warn(`${fault}: using ${candidate.name} instead`);
    }
    this.#warned.delete(candidate.name);
    this.#answering = candidate.api;
    this.#candidates = [candidate, ...this.#candidates.filter((other) => other !== candidate)];
    this.#answers += 1;
    // A single-request command never needs the other members.
    if (this.#answers === 2) this.#discovery = this.#discover(candidate.api);
  }

  async #discover(api: ManagementApi): Promise<void> {
    const found = await this.#options.discover(api).catch(() => []);
    const known = new Set(this.#candidates.map((candidate) => candidate.name));
    this.#candidates = [...this.#candidates, ...found.filter((candidate) => !known.has(candidate.name))];
  }
}

async function closeAll(candidates: readonly FailoverCandidate[]): Promise<void> {
  await Promise.all(candidates.map((candidate) => candidate.api.close()));
}

type AttemptTimeouts = Pick<RequestOptions, 'deadline' | 'failoverTimeout'>;

/** Shares are unequal so that a slow node is not abandoned for others that are no faster. */
function attemptTimeouts(remaining: number | undefined, last: boolean): AttemptTimeouts {
  if (last) return remaining === undefined ? {} : { deadline: remaining };
  return remaining === undefined
    ? { failoverTimeout: hungAfter }
    : { deadline: remaining, failoverTimeout: remaining / 2 };
}

/** Without a deadline, a broker on a running machine counts as hung after this many ms of silence. Long lists take seconds. */
const hungAfter = 30_000;

/** True if the node refused the request. A timeout, Ctrl-C or a local configuration error is not an answer. */
function isAnswer(error: unknown): boolean {
  return [DataError, CheckFailed, NotPermitted, WaitsForPeer].some((Kind) => error instanceof Kind);
}

/** None of several nodes answered. `why` comes from their errors, preferring `tls`, then `server`. */
export class NoNodeAnswers extends Unavailable {
  readonly why: string | undefined;
  readonly failures: readonly { readonly node: string; readonly error: Unavailable }[];

  private constructor(message: string, failures: NoNodeAnswers['failures']) {
    super(message, {
      reached: failures.some(({ error }) => error.reached),
      cause: failures[0]?.error,
      hint: failures[0]?.error.hint,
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
