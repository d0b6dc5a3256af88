import type { Mask } from './masks.js';

export type ToolName =
  | 'rabbitmq-plugins'
  | 'rabbitmq-upgrade'
  | 'rabbitmqctl'
  | 'rabbitmq-diagnostics'
  | 'rabbitmq-queues'
  | 'rabbitmq-streams';

/** One command line, given to the node tool and to rabbitctl. HOST1, HOST2 … stand for the suite's hosts. */
export interface Row {
  readonly argv: readonly string[];
  /** rabbitmqctl when it is not given. */
  readonly tool?: ToolName;
  /** The prefix that rabbitctl needs if several tools share a command name: `streams grow`. */
  readonly topic?: 'plugins' | 'queues' | 'streams';
  /** The test's name; the argv by default. */
  readonly name?: string;
  /** Only on versions from this one on. */
  readonly since?: string;
  /** Only on versions before this one. */
  readonly until?: string;
  /** The input for both sides; empty by default. */
  readonly stdin?: string;
  /** The host that runs the tool and that rabbitctl connects to; the first by default. */
  readonly host?: number;
  /** Brings the world into the same state before each side. */
  readonly setup?: readonly Step[];
  /** Steps whose results must be equal after both sides. */
  readonly probes?: readonly Step[];
  /** Text without an order of its own: its lines are compared as a multiset, and lists anywhere in JSON too. */
  readonly unordered?: true;
  /** For help and version output, which differ by design. */
  readonly only?: 'exit code';
  readonly mask?: Mask;
  /** rabbitctl uses the node tool: always, or before this version. Other rows must be answered over HTTP. */
  readonly asksTool?: true | string;
  /** The required exit code, for rows where two equal failures would prove nothing. */
  readonly code?: number;
  /** Starts the tool in a new VM, because it leaves state behind. */
  readonly alone?: true;
  /** A fault of the tool that comes and goes, by its stderr: then either side is asked a second time. */
  readonly again?: RegExp;
}

/** A request to the management API of the row's host, one of the tools on a host, or any program there. Answers of any status are answers. */
export type Step = HttpStep | ToolStep | HostStep;

export interface HttpStep {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  /** The lab's administrator by default. */
  readonly login?: readonly [username: string, password: string];
  /** Asked again until the answer is so, two minutes at most. */
  readonly until?: (answer: unknown) => boolean;
  /** As a setup only on versions before this one. */
  readonly before?: string;
  /** As a setup it need not succeed: not every version can do it. */
  readonly mayFail?: true;
  /** Keys to leave out of the answer, at any depth. */
  readonly without?: readonly string[];
}

export interface ToolStep {
  readonly run: readonly string[];
  readonly host?: number;
  /** As a setup it need not succeed: the world may be so already. */
  readonly mayFail?: true;
}

/** As root, for what no tool of RabbitMQ's does: a broker that is started, a file. */
export interface HostStep {
  readonly program: readonly string[];
  readonly host?: number;
  /** As a setup it need not succeed. */
  readonly mayFail?: true;
}

export const get = (path: string, ...without: string[]): HttpStep => ({ method: 'GET', path, without });
export const put = (path: string, body: unknown = {}): HttpStep => ({ method: 'PUT', path, body });
export const remove = (path: string): HttpStep => ({ method: 'DELETE', path });
export const ctl = (...run: string[]): ToolStep => ({ run });
export const shell = (host: number, script: string): HostStep => ({ program: ['sh', '-ec', script], host });

/** Marks rows that use the node tool before this version, except dry runs. */
export const overHttpSince = (version: string, rows: readonly Row[]): readonly Row[] =>
  rows.map((row) => (row.argv.includes('--dry-run') ? row : { ...row, asksTool: version }));

/** A path segment. */
export const segment = encodeURIComponent;
