import type { Mask } from './masks.ts';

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
  /** rabbitmqctl by default. */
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
  /** Steps that create the same state before each side runs. */
  readonly setup?: readonly Step[];
  /** Steps whose results must be equal after both sides. */
  readonly probes?: readonly Step[];
  /** The output has no fixed order: lines, and lists at any depth of JSON, are compared as multisets. */
  readonly unordered?: true;
  /** For help and version output, which differ by design. */
  readonly only?: 'exit code';
  readonly mask?: Mask;
  /** In a documented difference, records only these parts of our output: the rest depends on the machine. */
  readonly recordsOnly?: RegExp;
  /** rabbitctl uses the node tool: always, or before this version. Other rows must be answered over HTTP. */
  readonly asksTool?: true | string;
  /** With `asksTool`: the node answers through erl_call instead, on the versions whose tool rabbitctl can imitate. */
  readonly asksDirectly?: true;
  /** The required exit code, for rows where two equal failures would prove nothing. */
  readonly code?: number;
  /** The check fails with rabbitctl's own report, because the tool prints a raw or garbled term. */
  readonly ownReport?: boolean;
  /** rabbitctl refuses this line under its own name, so it runs under the tool's. */
  readonly asTool?: true;
  /** Starts the tool in a new VM, because it leaves state behind. */
  readonly alone?: true;
  /** Matches the stderr of an intermittent fault of the tool. On a match, that side runs a second time. */
  readonly again?: RegExp;
}

/** An HTTP request to the row's host, a rabbitmqctl call, or any program on a host. A probe may return any status. */
export type Step = HttpStep | ToolStep | HostStep;

export interface HttpStep {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
  /** The lab's administrator by default. */
  readonly login?: readonly [username: string, password: string];
  /** Repeats the request until the answer meets this condition, for at most two minutes. */
  readonly until?: (answer: unknown) => boolean;
  /** In a setup, runs only on versions before this one. */
  readonly before?: string;
  /** In a setup, the step may fail, because not every version supports it. */
  readonly mayFail?: true;
  /** Keys to leave out of the answer, at any depth. */
  readonly without?: readonly string[];
  /** Text to leave out of the answer. */
  readonly drop?: RegExp;
}

export interface ToolStep {
  readonly run: readonly string[];
  readonly host?: number;
  /** In a setup, the step may fail, because the state may already be as required. */
  readonly mayFail?: true;
}

/** Runs a program as root, for tasks that no node tool does, such as starting a broker or writing a file. */
export interface HostStep {
  readonly program: readonly string[];
  readonly host?: number;
  /** In a setup, the step may fail. */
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

/** Marks a row that HTTP cannot answer, but erl_call can. */
export const direct = (row: Row): Row => ({ ...row, asksTool: true, asksDirectly: true });

/** A path segment. */
export const segment = encodeURIComponent;
