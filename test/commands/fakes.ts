import type { ManagementApi, RequestOptions } from '../../src/api/management-api.ts';
import { collectItems } from '../../src/async/items.ts';
import type { CommandClass, CommandInstance } from '../../src/cli/declaration/command.ts';
import type { NodeToolOptions } from '../../src/cli/declaration/context.ts';
import { acceptSideEffects } from '../../src/cli/running/loss-gate.ts';
import { CliError, NotFound } from '../../src/errors.ts';
import type { Result } from '../../src/format/result.ts';
import type { Loss } from '../../src/queues/loss.ts';
import { withTool } from '../cluster/with-tool.ts';
import { itemsByRequest } from '../helpers/items-by-request.ts';

export interface Seen {
  readonly request: string;
  readonly body?: unknown;
  readonly query?: RequestOptions['query'];
}

/**
 * The answers of a fake API by request: `'GET users': […]`. An error is thrown, a function receives the request, and a
 * missing entry is "not found".
 */
export type Answers = Readonly<Record<string, unknown>>;

export function fakeApi(answers: Answers, seen: Seen[] = []): ManagementApi {
  const answer = (method: string, path: string, { body, query }: RequestOptions = {}): unknown => {
    const request = `${method} ${path}`;
    // Queue lists ask for this setting, which is off by default.
    if (query?.columns === 'enable_queue_totals' && !Object.hasOwn(answers, request)) return {};
    // The lists of clients ask whether each node reports statistics.
    if (query?.columns === 'name,running,mem_used' && !Object.hasOwn(answers, request)) return [];
    seen.push({ request, ...(body === undefined ? {} : { body }), ...(query === undefined ? {} : { query }) });
    if (!Object.hasOwn(answers, request)) throw new NotFound('Not Found');
    const found = answers[request];
    if (found instanceof Error) throw found;
    return typeof found === 'function' ? found({ body, query }) : found;
  };
  return {
    url: 'http://mq1:15672',
    request: async (method, path, options) => {
      if (options?.chunks !== undefined) for await (const _ of options.chunks());
      return answer(method, path, options);
    },
    items: itemsByRequest(async (...request) => answer(...request)),
    async *stream(...request) {
      for (const chunk of answer(...request) as readonly (string | Error)[]) {
        if (chunk instanceof Error) throw chunk;
        yield Buffer.from(chunk);
      }
    },
    close: async () => {},
  };
}

/** A user who may see everything over HTTP. */
export const administrator: Answers = { 'GET whoami': { name: 'ops', tags: ['administrator'] } };

/** A node that has ended its boot. */
export const booted: Answers = { 'GET health/checks/protocol-listener/amqp': { status: 'ok' } };

export interface Given {
  readonly args?: Readonly<Record<string, unknown>>;
  readonly flags?: Readonly<Record<string, unknown>>;
  readonly answers?: Answers;
  /** A client of a real server, used instead of `answers`. */
  readonly api?: ManagementApi;
  readonly outputFormat?: 'text' | 'json' | 'erlang';
  readonly apiOnly?: boolean;
  /** The health section of the config file. */
  readonly health?: object;
  readonly colour?: { readonly stdout: boolean; readonly stderr: boolean };
  readonly interactive?: boolean;
  readonly hidesNotes?: boolean;
  readonly rabbitmq?: string;
  /** The error that the version lookup throws. */
  readonly version?: Error;
  readonly erlang?: string;
  /** The exit code of every program on the node's machine. */
  readonly code?: number;
  readonly secret?: string;
  readonly signal?: AbortSignal;
  readonly stdin?: Uint8Array;
  readonly confirm?: (question: string) => Promise<boolean>;
}

export interface Done {
  readonly result: Result | undefined;
  readonly seen: readonly Seen[];
  readonly notes: readonly string[];
  readonly gaps: readonly CliError[];
  /** The options of each node tool call. */
  readonly passed: readonly (NodeToolOptions | undefined)[];
  readonly error: CliError | undefined;
}

/** Creates a command in the state after `init`, with a fake context. */
export function instanceOf(command: CommandClass, context: Readonly<Record<string, unknown>>): CommandInstance {
  const { args, flags, settings, cluster } = context;
  return Object.assign(new command([], { bin: 'rabbitctl' } as never, {} as never), {
    args,
    flags,
    settings,
    cluster,
    context,
  });
}

/** Calls a command's `run` with a fake context. A CliError is returned, not thrown. */
export async function runCommand(command: CommandClass, given: Given = {}): Promise<Done> {
  const seen: Seen[] = [];
  const notes: string[] = [];
  const gaps: CliError[] = [];
  const passed: (NodeToolOptions | undefined)[] = [];
  const api = given.api ?? fakeApi(given.answers ?? {}, seen);
  const version = async () => {
    if (given.version !== undefined) throw given.version;
    return { rabbitmq: given.rabbitmq ?? '4.0.5', erlang: given.erlang ?? '27.2' };
  };
  const run = async () => ({ stdout: '', stderr: '', code: given.code ?? 0, seconds: 0 });
  const node = withTool({ name: 'rabbit@mq1', api, address: api, version, host: { name: 'mq1', run } });
  const context = {
    args: given.args ?? {},
    flags: { filter: [], vhost: command.flags.vhost?.narrows ? undefined : '/', ...given.flags },
    settings: {
      apiOnly: { value: given.apiOnly ?? false },
      timeout: { value: undefined },
      health: given.health ?? {},
      nodeGiven: true,
      nodes: [{ name: { value: 'rabbit@mq1', origin: 'flag --node' }, api: { username: { value: 'ops' } } }],
    },
    cluster: {
      name: 'lab',
      nodes: [node],
      api,
      target: async () => node,
      answering: async () => node,
      version,
      members: async () => [node],
      named: async (names: readonly string[]) => [node].filter(({ name }) => names.includes(name)),
    },
    node,
    signal: given.signal ?? new AbortController().signal,
    commands: ['list_queues'],
    outputFormat: given.outputFormat ?? 'text',
    interactive: given.interactive ?? false,
    hidesNotes: given.hidesNotes ?? false,
    onTerminal: false,
    colour: given.colour ?? { stdout: false, stderr: false },
    bannerPrinted: false,
    version,
    nodeTool: (options?: NodeToolOptions): Result => {
      passed.push(options);
      return { kind: 'passed', start: async () => 0 };
    },
    note: (line: string) => notes.push(line),
    reportGap: (gap: CliError) => gaps.push(gap),
    confirm: given.confirm ?? (async () => Promise.reject(new Error('nothing may be asked here'))),
    acceptSideEffects: (find: () => Promise<readonly Loss[]>): Promise<void> =>
      acceptSideEffects({ command, input: { flags: context.flags } } as never, context as never, find),
    stdin: async function* () {
      yield given.stdin ?? Buffer.of();
    },
    readSecret: async () => given.secret ?? '',
  };
  const done = { seen, notes, gaps, passed };
  try {
    return { ...done, result: await withCollectedRows(await instanceOf(command, context).run()), error: undefined };
  } catch (error) {
    if (error instanceof CliError) return { ...done, result: undefined, error };
    throw error;
  }
}

/** Collects streamed rows into an array. */
async function withCollectedRows(result: Result | undefined): Promise<Result | undefined> {
  if (result?.kind !== 'rows' || !(Symbol.asyncIterator in result.rows)) return result;
  return { ...result, rows: await collectItems(result.rows) };
}

export const requests = (seen: readonly Seen[]): readonly string[] => seen.map(({ request }) => request);

/** Rows as plain values: an atom is its name. */
export function rowsOf(result: Result | undefined): unknown {
  if (result?.kind !== 'rows' || !(Symbol.iterator in result.rows)) return result;
  return JSON.parse(JSON.stringify([...result.rows], (_, cell) => cell?.name ?? cell));
}
