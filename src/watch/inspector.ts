import { printJson } from '../api/json.ts';
import { type ManagementApi, path, type RequestOptions } from '../api/management-api.ts';
import { asRecord, expectList } from '../api/shapes.ts';
import type { Clock } from '../async/clock.ts';
import { CliError, NotFound } from '../errors.ts';
import { BackgroundRequest } from './background-requests.ts';
import { clientAddress, fetchClients, givenName } from './clients.ts';
import { formatAmount, formatBytes, formatRate } from './format-numbers.ts';
import type { QueueRecord, QueueSort } from './record.ts';
import { type Fields, fetchMatchingQueues, numberOf, pageSize, queueRecord, rateIn, textOf } from './requests.ts';
import type { MainList, Subject } from './screen-state.ts';

/** Data that the screen needs and records do not have: a list, or the details of one object. */
export type Question = { readonly list: MainList; readonly filter: string; readonly sort: QueueSort } | Subject;

export interface Answer {
  /** Request time in ISO 8601. */
  readonly time: string;
  readonly queues?: readonly QueueRecord[];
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

  readonly api: () => ManagementApi | undefined;
  readonly clock: Clock;
  readonly onAnswer: () => void;

  constructor(api: () => ManagementApi | undefined, clock: Clock, onAnswer: () => void) {
    this.api = api;
    this.clock = clock;
    this.onAnswer = onAnswer;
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

/** A label and its text. The screen omits a detail without text. */
export type Detail = readonly [label: string, text: string | null];

/** Fetches the details of a queue, connection or channel. API errors propagate: NotFound if it is gone. */
async function fetchDetails(
  api: ManagementApi,
  { kind, vhost, name }: Subject,
  options: RequestOptions,
): Promise<readonly Detail[]> {
  if (kind === 'queue') return queueDetails(await fetchQueue(api, vhost, name, options));
  if (kind === 'channel') return channelDetails(asRecord(await api.request('GET', path`channels/${name}`, options)));
  const connection = asRecord(await api.request('GET', path`connections/${name}`, options));
  const channels = numberOf(connection.channels)
    ? await api.request('GET', path`connections/${name}/channels`, options)
    : [];
  return connectionDetails(connection, channels);
}

/** Without statistics, only the leader's node counts a single quorum queue. The list asks that node. */
async function fetchQueue(api: ManagementApi, vhost: string, name: string, options: RequestOptions): Promise<Fields> {
  const totals = { enable_queue_totals: true };
  const queue = asRecord(await api.request('GET', path`queues/${vhost}/${name}`, { ...options, query: totals }));
  if (queue.type !== 'quorum' || queue.messages !== 0 || 'messages_details' in queue) return queue;
  const query = { ...totals, disable_stats: true, columns: 'name,messages,messages_ready,messages_unacknowledged' };
  const listed = expectList<Fields>(api, await api.request('GET', path`queues/${vhost}`, { ...options, query }));
  return { ...queue, messages: undefined, ...listed.find((one) => one.name === name) };
}

/** The details that a recording has. */
export const recordedDetails = (queue: QueueRecord): readonly Detail[] => [
  ['type', queue.type],
  ['state', queue.state],
  [
    'messages',
    queue.messages === null
      ? 'unknown'
      : `${amount(queue.messages)}: ${amount(queue.ready)} ready, ${amount(queue.unacknowledged)} unacknowledged`,
  ],
  ['published', perSecond(queue.publish)],
  ['delivered', perSecond(queue.deliver)],
  ['consumers', amount(queue.consumers)],
];

const queueDetails = (queue: Fields): readonly Detail[] => [
  ...recordedDetails(queueRecord(queue)),
  ['features', ['durable', 'exclusive', 'auto_delete'].filter((feature) => queue[feature] === true).join(', ')],
  ['node', textOf(queue.leader) ?? textOf(queue.node)],
  ['members', listOf(queue.members).join(', ')],
  ['online', listOf(queue.online).join(', ')],
  ['mirrors', listOf(queue.slave_nodes).join(', ')],
  ['memory', formatBytes(numberOf(queue.memory))],
  ['message bytes', formatBytes(numberOf(queue.message_bytes))],
  ['arguments', pairs(queue.arguments)],
  ['policy', textOf(queue.policy)],
  ['operator policy', textOf(queue.operator_policy)],
  ['policy keys', pairs(queue.effective_policy_definition)],
  ...repeated('consumer', queue.consumer_details, (consumer) =>
    consumerText(clientAddress(asRecord(consumer.channel_details)), consumer),
  ),
];

function connectionDetails(connection: Fields, channels: unknown): readonly Detail[] {
  const { product, version, platform } = asRecord(connection.client_properties);
  const [since, heartbeat] = [numberOf(connection.connected_at), numberOf(connection.timeout)];
  const traffic = (field: string) =>
    `${formatBytes(numberOf(connection[field]))}, now ${formatBytes(rateIn(connection, field))}/s`;
  return [
    ['client name', givenName(connection)],
    ['client', [product, version, platform].map(textOf).filter(Boolean).join(' ')],
    ...clientDetails(connection),
    ['protocol', textOf(connection.protocol)],
    ['TLS', connection.ssl === false ? 'no' : textOf(connection.ssl_protocol)],
    ['heartbeat', heartbeat === null ? null : heartbeat === 0 ? 'off' : `${heartbeat} s`],
    ['connected', since === null ? null : new Date(since).toJSON()],
    ['from client', traffic('recv_oct')],
    ['to client', traffic('send_oct')],
    ['channels', amount(connection.channels)],
    ...repeated(
      'channel',
      channels,
      (channel) =>
        `${amount(channel.number)}: consumers ${amount(channel.consumer_count)}, unacknowledged ${amount(channel.messages_unacknowledged)}`,
    ),
  ];
}

const channelDetails = (channel: Fields): readonly Detail[] => [
  ...clientDetails(channel),
  ['mode', ['confirm', 'transactional'].filter((mode) => channel[mode] === true).join(', ')],
  ['prefetch', prefetch(channel)],
  ['unacknowledged', amount(channel.messages_unacknowledged)],
  ['unconfirmed', amount(channel.messages_unconfirmed)],
  ['published', perSecond(rateIn(asRecord(channel.message_stats), 'publish'))],
  ['delivered', perSecond(rateIn(asRecord(channel.message_stats), 'deliver_get'))],
  ['consumers', amount(channel.consumer_count)],
  ...repeated('consumer', channel.consumer_details, (consumer) =>
    consumerText(`queue ${textOf(asRecord(consumer.queue).name) ?? '–'}`, consumer),
  ),
];

const clientDetails = (client: Fields): readonly Detail[] => [
  ['state', textOf(client.state)],
  ['user', textOf(client.user)],
  ['virtual host', textOf(client.vhost)],
  ['node', textOf(client.node)],
];

const consumerText = (place: string, consumer: Fields): string =>
  [
    place,
    consumer.ack_required === false ? 'no acknowledgements' : `prefetch ${prefetch(consumer)}`,
    ...(consumer.active === false ? ['inactive'] : []),
    `tag ${textOf(consumer.consumer_tag) ?? '–'}`,
  ].join(', ');

/** One detail per element, up to a limit: a queue may have thousands of consumers. */
function repeated(label: string, list: unknown, describe: (element: Fields) => string): readonly Detail[] {
  const all = listOf(list);
  const shown = all.slice(0, pageSize).map((element): Detail => [label, describe(asRecord(element))]);
  return all.length > pageSize ? [...shown, ['', `and ${amount(all.length - pageSize)} more`]] : shown;
}

const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const amount = (value: unknown): string => formatAmount(numberOf(value));
const perSecond = (rate: number | null): string | null => (rate === null ? null : `${formatRate(rate)}/s`);
const prefetch = ({ prefetch_count: count }: Fields): string => (count === 0 ? 'unlimited' : amount(count));
const pairs = (table: unknown): string =>
  Object.entries(asRecord(table))
    .map(([key, value]) => `${key}=${textOf(value) ?? printJson(value)}`)
    .join(', ');
