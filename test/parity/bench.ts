import { setTimeout } from 'node:timers/promises';
import { compareVersions } from '../../src/versions/capabilities.ts';
import type { Operator } from '../hosts/operator.ts';
import type { Lab } from '../lab/lab.ts';
import { until } from '../lab/until.ts';
import type { Answer } from './answers.ts';
import { checkOutcome, checkThroughLink } from './check-outcome.ts';
import { comparable, withoutEscapes } from './compare.ts';
import { canRunHere, runAsTool, runOurs, runOursHere, runThroughLink } from './ours.ts';
import type { HttpStep, Row, Step } from './row.ts';
import { ToolCrashed, ToolServer } from './tool-server.ts';
import { ToolSession } from './tool-session.ts';

/** The output and effects of one side. */
export interface Side {
  readonly answer: Answer;
  /** The parts of the exit code and stdout that must be equal. */
  readonly printed: string;
  /** The results of the probes. */
  readonly effect: string;
}

export interface Outcome {
  readonly tool: Side;
  readonly ours: Side;
}

/** The result of a step: the comparable output, the exit code or HTTP status, and stderr. */
interface StepResult {
  readonly text: string;
  readonly code: number;
  readonly stderr?: string;
}

/** Runs a command line on one side. */
type RunSide = (argv: readonly string[]) => Promise<Answer>;

/** Runs rows on the hosts of one suite, through the node tools and through rabbitctl. */
export class Bench {
  readonly lab: Lab;
  /** Two per host: read-only rows use both. */
  readonly #sessions = new Map<string, ToolSession>();
  readonly #servers = new Map<number, ToolServer>();
  readonly #isBatched: boolean;
  /** Set if rabbitctl runs through the links in this operator's home. */
  readonly #links: Operator | undefined;
  readonly #matchesRecording: (row: Row, tool: Side) => boolean;
  /** The number of batched rows that had to be repeated in new processes. */
  anew = 0;

  /**
   * In batched mode the node tool runs in a shared VM and rabbitctl runs in this process. A row is repeated in new
   * processes if it would fail, or if the tool crashes and `matchesRecording` rejects the output.
   */
  constructor(
    lab: Lab,
    {
      batched,
      matchesRecording,
      links,
    }: {
      readonly batched: boolean;
      readonly links?: Operator | undefined;
      readonly matchesRecording: (row: Row, tool: Side) => boolean;
    },
  ) {
    this.lab = lab;
    this.#isBatched = batched;
    this.#links = links;
    this.#matchesRecording = matchesRecording;
  }

  /** Runs both sides of a read-only row concurrently. */
  async read(row: Row): Promise<Outcome> {
    const both = async (tool: RunSide, ours: RunSide) => {
      const [theirs, here] = await Promise.all([this.#side(row, tool), this.#side(row, ours)]);
      return { tool: theirs, ours: here };
    };
    const anew: RunSide = (argv) => this.#tool(row, argv, this.#freeSession(row.host ?? 1));
    return (await this.#batched(row, both)) ?? both(anew, (argv) => this.#ours(row, argv));
  }

  /** Runs the node tool, then rabbitctl, each with the setup and the probes. */
  async write(row: Row): Promise<Outcome> {
    const both = async (theirs: RunSide, ours: RunSide) => {
      const tool = await this.#side(row, theirs);
      return { tool, ours: await this.#side(row, ours) };
    };
    return (
      (await this.#batched(row, both)) ??
      both(
        (argv) => this.#tool(row, argv),
        (argv) => this.#ours(row, argv),
      )
    );
  }

  async end(): Promise<void> {
    await Promise.all([...this.#sessions.values(), ...this.#servers.values()].map((session) => session.end()));
  }

  /** Returns undefined if the row must run in new processes, because batching may be the cause of a failure. */
  async #batched(row: Row, both: (tool: RunSide, ours: RunSide) => Promise<Outcome>): Promise<Outcome | undefined> {
    const { tool = 'rabbitmqctl', host = 1, stdin, alone } = row;
    // The tool has no stdin in the shared VM.
    if (!this.#isBatched || stdin !== undefined || alone) return undefined;
    const server = this.#server(host);
    try {
      const outcome = await both(
        async (argv) => plain(await server.run(tool, argv)),
        (argv) => this.#ours(row, argv, canRunHere ? runOursHere : runOurs),
      );
      // One documented difference covers crashes in many rows, so it could hide a crash that the shared VM caused.
      const isOwnAnswer = outcome.tool.answer.code !== 70 || this.#matchesRecording(row, outcome.tool);
      const check = this.#links ? checkThroughLink : checkOutcome;
      if (isOwnAnswer && isProven(() => check(row, this.lab.version, outcome))) return outcome;
    } catch (error) {
      if (!(error instanceof ToolCrashed)) throw error;
    }
    this.anew += 1;
    if (process.env.RABBITCTL_PARITY_ANEW) console.error('anew', row.argv.join(' '));
    return undefined;
  }

  #server(number: number): ToolServer {
    const known = this.#servers.get(number);
    if (known !== undefined && !known.ended) return known;
    const server = new ToolServer(this.lab, this.#host(number).name);
    this.#servers.set(number, server);
    return server;
  }

  async #side(row: Row, run: (argv: readonly string[]) => Promise<Answer>): Promise<Side> {
    for (const step of row.setup ?? []) await this.#prepare(step, row);
    const argv = row.argv.map((word) => this.#named(word));
    const first = await run(argv);
    // The node tools sometimes fail at the end of their own output stream. A second attempt succeeds.
    const mustRepeat = row.again?.test(first.stderr) || nameTaken.test(first.stdout + first.stderr);
    const answer = mustRepeat ? await run(argv) : first;
    const found: string[] = [];
    for (const step of row.probes ?? []) found.push((await this.#carryOut(step, row)).text);
    return { answer, printed: comparable(answer, row), effect: found.join('\n\n') };
  }

  async #tool(row: Row, argv: readonly string[], session = this.#session(row.host ?? 1)): Promise<Answer> {
    return plain(await session.run(row.tool ?? 'rabbitmqctl', argv, row.stdin));
  }

  #ours(row: Row, argv: readonly string[], run: typeof runOurs = runOurs): Promise<Answer> {
    const { node } = this.#host(row.host ?? 1);
    if (this.#links) return runThroughLink(this.#links, node, [row.tool ?? 'rabbitmqctl', ...argv], row.stdin);
    // --debug brings back the notice that shows a fallback.
    if (row.asTool) return runAsTool(this.lab, node, [row.tool ?? 'rabbitmqctl', '--debug', ...argv], row.stdin);
    const words = row.topic === undefined ? argv : [row.topic, ...argv];
    // -q hides the notice that shows a fallback, and --debug brings it back.
    const isQuiet = argv.some((word) => /^(-l?[qs]|--quiet|--silent)/.test(word));
    return run(this.lab, node, isQuiet ? ['--debug', ...words] : words, row.stdin);
  }

  /** Runs a setup step. Ignores a missing object; any other failure would weaken the row, so it throws. */
  async #prepare(step: Step, row: Row): Promise<void> {
    if ('method' in step && step.before && compareVersions(this.lab.version, step.before) >= 0) return;
    if ('method' in step && step.until !== undefined) return this.#await(step, step.until, row);
    const worked = ({ code }: { readonly code: number }) =>
      'method' in step ? code < 300 || code === 404 : code === 0;
    let done = await this.#carryOut(step, row);
    if (worked(done) || step.mayFail === true) return;
    // A new object may not be ready for the next step, such as a stream without a leader.
    await setTimeout(2000);
    done = await this.#carryOut(step, row);
    if (!worked(done)) throw new Error(`setup: ${JSON.stringify(step)}: ${done.text}${done.stderr ?? ''}`);
  }

  async #await(step: HttpStep, condition: (answer: unknown) => boolean, row: Row): Promise<void> {
    const settled = async () => condition(JSON.parse((await this.#fetch(step, row)).stdout));
    await until(`${step.path} to be so`, settled, { every: 500 });
  }

  async #carryOut(step: Step, row: Row): Promise<StepResult> {
    if ('method' in step) return this.#request(step, row);
    const host = step.host ?? row.host ?? 1;
    if ('program' in step) {
      const argv = step.program.map((word) => this.#named(word));
      const { code, stdout, stderr } = await this.#host(host).run(argv);
      return { code, text: `${code} ${stdout}${stderr}` };
    }
    const argv = step.run.map((word) => this.#named(word));
    const anew = () => this.#session(host).run('rabbitmqctl', argv);
    // If the shared VM ends, repeats the step in a new one. Steps are safe to repeat.
    const answer = await (this.#isBatched ? this.#server(host).run('rabbitmqctl', argv).catch(anew) : anew());
    return { code: answer.code, text: comparable(answer, { argv, unordered: true }), stderr: answer.stderr };
  }

  async #request(step: HttpStep, row: Row) {
    const answer = await this.#fetch(step, row);
    const mask = { columns: step.without ?? [], ...(step.drop && { drop: step.drop }) };
    return {
      code: answer.code,
      text: `${step.path} ${comparable(answer, { argv: ['--formatter', 'json'], unordered: true, mask })}`,
    };
  }

  async #fetch({ method, path, body, login }: HttpStep, row: Row): Promise<Answer> {
    const [username, password] = login ?? [this.lab.username, this.lab.password];
    const response = await fetch(`http://${this.#host(row.host ?? 1).address}:15672/api/${this.#named(path)}`, {
      method,
      headers: {
        authorization: `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`,
        'content-type': 'application/json',
        connection: 'close',
      },
      ...(body === undefined ? {} : { body: this.#named(JSON.stringify(body)) }),
      signal: AbortSignal.timeout(100_000),
    });
    return { code: response.status, stdout: await response.text(), stderr: '' };
  }

  #session(number: number, lane = 0): ToolSession {
    const key = `${number}/${lane}`;
    const session = this.#sessions.get(key) ?? new ToolSession(this.lab, this.#host(number).name);
    this.#sessions.set(key, session);
    return session;
  }

  /** Picks the host's session with fewer pending commands. */
  #freeSession(number: number): ToolSession {
    const [one, other] = [this.#session(number), this.#session(number, 1)];
    return other.waiting < one.waiting ? other : one;
  }

  #host(number: number): Lab['hosts'][number] {
    const host = this.lab.hosts[number - 1];
    if (host === undefined) throw new Error(`lab ${this.lab.prefix} has no host ${number}`);
    return host;
  }

  #named(word: string): string {
    return word.replaceAll(/HOST(\d)/g, (_, number) => this.#host(Number(number)).name);
  }
}

function isProven(check: () => unknown): boolean {
  try {
    check();
    return true;
  } catch {
    return false;
  }
}

const plain = (answer: Answer): Answer => ({ ...answer, stdout: withoutEscapes(answer.stdout) });

/** Two tools on one host sometimes pick the same random name (`rabbit_ctl_92`). One then prints this on stdout. */
const nameTaken = /Failed to setup distribution \(as rabbit_ctl_/;
