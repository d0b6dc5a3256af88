import type { ManagementApi, RequestOptions } from '../api/management-api.js';
import type { Clock } from '../clock.js';
import { CliError, NotFound } from '../errors.js';
import { BackgroundRequest } from './background-request.js';
import { fetchClients } from './clients.js';
import { type Detail, fetchDetails } from './details.js';
import type { QueueSort } from './record.js';
import { type Fields, fetchMatchingQueues, type ListedQueue } from './requests.js';
import type { MainList, Subject } from './screen-state.js';

/** Data that the screen needs and records do not have: a list, or the details of one object. */
export type Question = { readonly list: MainList; readonly filter: string; readonly sort: QueueSort } | Subject;

export interface Answer {
  /** Request time in ISO 8601. */
  readonly time: string;
  readonly queues?: readonly ListedQueue[];
  readonly clients?: readonly Fields[];
  /** Number of all matches; the list holds only the first ones. */
  readonly count?: number;
  readonly details?: readonly Detail[];
  /** Why there is no data. */
  readonly problem?: string;
}

/** Keeps the answer to one question current. It is separate from the sampler, so a filter never changes a recording. */
export class Inspector {
  #question: Question | undefined;
  #request: BackgroundRequest<Answer>;
  #cancel = new AbortController();

  constructor(
    readonly api: () => ManagementApi | undefined,
    readonly clock: Clock,
    readonly onAnswer: () => void,
  ) {
    this.#request = new BackgroundRequest(clock);
  }

  get answer(): Answer | undefined {
    return this.#request.last?.value;
  }

  /** Cancels the previous question and asks this one, unless they are the same. */
  ask(question: Question | undefined): void {
    if (JSON.stringify(question) === JSON.stringify(this.#question)) return;
    this.#cancel.abort();
    this.#cancel = new AbortController();
    this.#question = question;
    this.#request = new BackgroundRequest(this.clock);
    this.refresh();
  }

  /** Asks again, but spends at most a tenth of the time on requests. Throws the last request's unexpected error. */
  refresh(): void {
    const [question, { signal }] = [this.#question, this.#cancel];
    if (this.#request.defect !== undefined) throw this.#request.defect;
    if (question === undefined) return;
    const time = new Date(this.clock.now()).toISOString();
    const request = async () => ({ time, ...(await fetchAnswer(this.api(), question, { signal, deadline: 30_000 })) });
    void this.#request.ask(time, 10, request).then(() => signal.aborted || this.onAnswer());
  }
}

async function fetchAnswer(
  api: ManagementApi | undefined,
  question: Question,
  options: RequestOptions,
): Promise<Omit<Answer, 'time'>> {
  if (api === undefined) return { problem: 'no node answers' };
  try {
    if ('kind' in question) return { details: await fetchDetails(api, question, options) };
    const { list, filter, sort } = question;
    return await (list === 'queues'
      ? fetchMatchingQueues(api, sort, filter, options)
      : fetchClients(api, list, filter, options));
  } catch (error) {
    if (!(error instanceof CliError)) throw error;
    const isGone = error instanceof NotFound && 'kind' in question;
    return { problem: isGone ? `this ${question.kind} no longer exists, or you have no access to it` : error.message };
  }
}
