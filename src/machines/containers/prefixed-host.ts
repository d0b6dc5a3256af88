import { once } from 'node:events';
import type { Duplex, Writable } from 'node:stream';
import { Unavailable } from '../../errors.ts';
import { CommandOutputFilter } from '../../ssh/command-output.ts';
import { type Container, containerText } from '../../ssh/container.ts';
import { follow } from '../../ssh/follow.ts';
import type { ExecOptions, Host, Output } from '../../ssh/host.ts';
import { type KillSignal, killArgv } from '../../ssh/kill.ts';
import { CommandLimits } from '../../ssh/limits.ts';
import { commandName } from '../../ssh/redact.ts';
import { commandToType } from '../../text/advice.ts';
import { missingRight } from './container-state.ts';
import { lastWords } from './engine-output.ts';
import { containerOf } from './engines.ts';

/** Returns a Host for a container on `host`. Every argv gets a prefix, such as `docker exec -i rabbitmq1`. */
export function prefixedHost(host: Host, prefix: readonly string[], debug?: (line: string) => void): Host {
  return new PrefixedHost(host, prefix, debug);
}

class PrefixedHost implements Host {
  readonly name: string;
  readonly #host: Host;
  readonly #prefix: readonly string[];
  readonly #debug: ((line: string) => void) | undefined;

  constructor(host: Host, prefix: readonly string[], debug: ((line: string) => void) | undefined) {
    this.name = `${containerOf(prefix, host)?.name ?? containerName(prefix)} on ${host.name}`;
    this.#host = host;
    this.#prefix = prefix;
    this.#debug = debug;
  }

  async run(argv: readonly string[], options: ExecOptions = {}): Promise<Output> {
    const { cwd, env, ...rest } = options;
    const words = withEnvironment(argv, cwd, env);
    return options.terminal
      ? this.#host.run([...this.#withTerminal(), ...words], rest)
      : this.#runInside(words, options);
  }

  /** Connects from the container's host, so ports are those visible there. */
  connect(host: string, port: number): Promise<Duplex> {
    return this.#host.connect(host, port);
  }

  close(): Promise<void> {
    return this.#host.close();
  }

  /** Discards the prefix's own output. Killing `docker exec` does not stop the process inside, so that is killed by its pid. */
  async #runInside(words: readonly string[], options: ExecOptions): Promise<Output> {
    using limits = new CommandLimits(options, `${commandName(words)} on ${this.name}`);
    limits.check(); // do not start an aborted command
    const filter = new CommandOutputFilter(this.name, this.#debug);
    const detach = new AbortController();
    const [engine] = this.#prefix;
    let started = false;
    filter.onBegun(() => {
      limits.waitsFor = undefined;
    });
    const running = this.#host.run([...this.#prefix, ...filter.argvFor(words)], {
      ...(options.input === undefined ? {} : { input: options.input }),
      signal: detach.signal,
      onStart() {
        started = true;
        limits.waitsFor = {
          hint: `The command has not started in the container. Is ${engine} responding on the host?`,
          since: Date.now(),
        };
        options.onStart?.();
      },
      onOutput: (stream, chunk) => write(filter[stream], chunk),
    });
    const exited = running
      .then(({ code, stderr }) => {
        if (stderr !== '') filter.stderr.write(stderr); // the prefix program could not be started
        return code;
      })
      .finally(() => [filter.stdout.end(), filter.stderr.end()]);
    const end = async (signal: KillSignal) => {
      if (!started) return detach.abort(); // still connecting: the container has no process to signal yet
      const ids = await filter.waitForIds();
      // The command has not started, and cannot start once its output is closed.
      if (ids === undefined) return detach.abort();
      await this.#host.run([...this.#prefix, ...killArgv(ids, signal)]);
    };
    const streams = { stdin: null, stdout: filter.stdout, stderr: filter.stderr };
    const output = await follow({ streams, exited, end, abandon: () => detach.abort() }, options, limits);
    const container = containerOf(this.#prefix, this.#host);
    if (container !== undefined && filter.stderr.ids === undefined) throw notEntered(container, filter.noiseBefore);
    filter.assertStarted(this.name, `Is ${engine} responding on the host?`);
    return output;
  }

  /** `docker exec -i` gives a terminal only with -t; options may stand before the verb: `kubectl -n prod exec`. */
  #withTerminal(): readonly string[] {
    const verb = this.#prefix.indexOf('exec');
    return containerOf(this.#prefix, this.#host) ? this.#prefix.toSpliced(verb + 1, 0, '-t') : this.#prefix;
  }
}

function notEntered(container: Container, output: string): Unavailable {
  const right = missingRight(output);
  return new Unavailable(`the command was not started in ${containerText(container)}: ${right ?? lastWords(output)}`, {
    ...(right === undefined && { hint: `To find out why: ${commandToType('doctor')}` }),
  });
}

/** Applies the directory and variables inside the container, not to the prefix. */
function withEnvironment(argv: readonly string[], cwd: string | undefined, env: ExecOptions['env']): readonly string[] {
  const variables = Object.entries(env ?? {}).map(([name, value]) => `${name}=${value}`);
  const words = variables.length > 0 ? ['env', ...variables, ...argv] : argv;
  return cwd === undefined ? words : ['sh', '-c', 'cd "$1" && shift && exec "$@"', 'rabbitctl-cd', cwd, ...words];
}

/** Returns `rabbitmq1` for `docker exec -i rabbitmq1`. */
function containerName(prefix: readonly string[]): string {
  return prefix.findLast((word) => !word.startsWith('-')) ?? prefix.join(' ');
}

async function write(stream: Writable, chunk: Uint8Array): Promise<void> {
  if (!stream.write(chunk)) await once(stream, 'drain');
}
