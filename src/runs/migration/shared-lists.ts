// While clients are out, steps in a row need the same lists. They share one answer until the run writes or waits.

import type { ManagementApi } from '../../api/management-api.ts';
import type { Clock } from '../../async/clock.ts';

/** Messages expire and nodes fail without a write of the run. */
const longestMs = 1000;

type Answers = Map<string, { readonly answer: unknown; readonly at: number }>;

export class SharedLists {
  /** All requests of the run must use it, so that each write is seen. */
  readonly api: ManagementApi;
  /** While set, requests may use more connections. */
  isBulk = false;
  #answers: Answers = new Map();
  readonly #settings: Answers = new Map();

  readonly clock: Clock;
  readonly areClientsOut: () => boolean;

  constructor(api: ManagementApi, clock: Clock, areClientsOut: () => boolean) {
    this.clock = clock;
    this.areClientsOut = areClientsOut;
    this.api = {
      get url() {
        return api.url;
      },
      stream: (...call) => api.stream(...call),
      items: (...call) => api.items(...call),
      close: () => api.close(),
      request: (method, path, options) => {
        // Each list of queues begins with a question about this setting of the node.
        if (path === 'overview' && options?.query?.columns === 'enable_queue_totals')
          return this.#recent(this.#settings, path, () => api.request(method, path, options));
        const answer = api.request(method, path, this.isBulk ? { ...options, isBulk: true } : options);
        // The record of the run is in no list.
        if (method === 'GET' || path.startsWith('global-parameters/')) return answer;
        this.forget();
        return answer.finally(() => this.forget());
      },
    };
  }

  /** Returns the recent answer with this key, or reads a new one. A failure is not shared. */
  share<T>(key: string, read: () => Promise<T>): Promise<T> {
    // If the run writes meanwhile, the answer goes to a map that nobody reads any more.
    return this.#recent(this.#answers, key, read);
  }

  async #recent<T>(answers: Answers, key: string, read: () => Promise<T>): Promise<T> {
    if (!this.areClientsOut()) return read();
    const known = answers.get(key);
    if (known !== undefined && this.clock.now() - known.at < longestMs) return known.answer as T;
    const answer = await read();
    answers.set(key, { answer, at: this.clock.now() });
    return answer;
  }

  forget(): void {
    this.#answers = new Map();
  }
}
