import type { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { type CliError, MissingProgram, NotPermitted, Unavailable } from '../../errors.ts';
import type { Container } from '../../ssh/container.ts';
import { script } from '../../ssh/script.ts';

/** Opens connections to the ports of one pod through `kubectl port-forward`, with one process for each port. */
export class PodPorts {
  readonly #pod: Container;
  readonly #forwards = new Map<number, Forward>();
  #ending = Promise.resolve();

  constructor(pod: Container) {
    this.#pod = pod;
  }

  /** Throws Unavailable (no pod, or nothing listens), NotPermitted, and the errors of the engine's machine. */
  connect(port: number): Promise<Duplex> {
    const old = this.#forwards.get(port);
    if (old?.isUsable) return old.connect();
    const forward = new Forward(this.#pod, port);
    this.#forwards.set(port, forward);
    this.#ending = Promise.all([this.#ending, old?.end()]).then(() => {});
    return forward.connect();
  }

  async close(): Promise<void> {
    await Promise.all([this.#ending, ...[...this.#forwards.values()].map((forward) => forward.end())]);
  }
}

const whileRead = script('machines/containers/scripts/while-read.sh');

/** In ms. */
const [startLimit, idleLimit] = [20_000, 2000];

class Forward {
  readonly #pod: Container;
  readonly #stop = new AbortController();
  /** Resolves with the reason when the process has ended. */
  readonly #ended: Promise<Error>;
  /** Undefined if kubectl ended before it listened on the loopback of the engine's machine. */
  readonly #listening: Promise<{ readonly port: number; readonly trustedFrom: number } | undefined>;
  #stderr = '';
  #hasEnded = false;
  #connections = 0;
  #idleSince = 0;

  constructor(pod: Container, port: number) {
    this.#pod = pod;
    const argv = [...pod.cli, 'port-forward', '--address=127.0.0.1', `pod/${pod.name}`, `:${port}`];
    let timer: NodeJS.Timeout | undefined;
    let [stdout, startedAt] = ['', 0];
    let listens = (_?: number) => {};
    this.#listening = new Promise((resolve) => {
      // A failure needs fewer round trips than the start did.
      const trustedFrom = () => Date.now() + Math.min(1000, (Date.now() - startedAt) / 2);
      listens = (local) => resolve(local === undefined ? undefined : { port: local, trustedFrom: trustedFrom() });
    });
    this.#ended = pod.machine
      .run(['sh', '-c', whileRead, 'rabbitctl', ...argv], {
        signal: this.#stop.signal,
        onStart: () => {
          startedAt = Date.now();
          timer = setTimeout(() => this.#stop.abort(), startLimit);
        },
        onOutput: (stream, chunk) => {
          const text = Buffer.from(chunk).toString();
          if (stream === 'stderr') this.#stderr = `${this.#stderr}${text}`.slice(-4000);
          else stdout = `${stdout}${text}`.slice(-4000);
          const found = /^Forwarding from 127\.0\.0\.1:(\d+) /m.exec(stdout);
          if (found === null) return;
          clearTimeout(timer);
          listens(Number(found[1]));
        },
      })
      .then(
        ({ code }) => forwardError(pod, port, this.#stderr, code),
        (error: Error) => (this.#stop.signal.aborted ? forwardError(pod, port, this.#stderr) : error),
      )
      .finally(() => {
        clearTimeout(timer);
        this.#hasEnded = true;
        listens();
      });
  }

  /** kubectl does not notice that its pod was replaced. Only a recent connection shows that it was not. */
  get isUsable(): boolean {
    if (this.#hasFailed || this.#stop.signal.aborted) return false;
    return this.#connections > 0 || Date.now() - this.#idleSince < idleLimit;
  }

  async connect(): Promise<Duplex> {
    this.#connections++;
    const socket = await this.#open();
    if (socket === undefined) throw await this.end();
    return socket.once('close', () => {
      this.#connections--;
      this.#idleSince = Date.now();
    });
  }

  end(): Promise<Error> {
    this.#stop.abort();
    return this.#ended;
  }

  /**
   * kubectl accepts a connection even if nothing listens in the pod, and only then fails. A request on that connection
   * would count as sent, and could not go to another node. So the first connections wait a moment for that failure.
   */
  async #open(): Promise<Duplex | undefined> {
    const listening = await this.#listening;
    if (listening === undefined) return undefined;
    const socket = await this.#pod.machine.connect('127.0.0.1', listening.port).catch((error: unknown) => {
      this.#stop.abort();
      if (!(error instanceof Unavailable && this.#hasFailed)) throw error;
    });
    socket?.on('error', () => {});
    if (Date.now() < listening.trustedFrom) await sleep(listening.trustedFrom - Date.now());
    if (socket && !socket.destroyed && !this.#hasFailed) return socket;
    socket?.destroy();
    return undefined;
  }

  get #hasFailed(): boolean {
    return this.#hasEnded || /error forwarding port|lost connection to pod/.test(this.#stderr);
  }
}

function forwardError({ cli, name }: Container, port: number, stderr: string, code?: number): CliError {
  const said = stderr
    .trim()
    .split('\n')
    .at(-1)
    ?.replace(/^error: /, '');
  if (code === 127) return new MissingProgram(`${cli[0]} is not installed, and port_forward needs it`);
  if (/forbidden|unauthorized|must be logged in/i.test(stderr)) {
    return new NotPermitted(`Kubernetes refuses a port-forward to pod ${name}: ${said}`, {
      hint: 'You need the rights to get pods and to create pods/portforward: docs/containers.md',
    });
  }
  if (/error forwarding port.*connection refused/.test(stderr))
    return new Unavailable(`nothing listens on port ${port} of pod ${name}`);
  return new Unavailable(`no port-forward to pod ${name}: ${said || 'Kubernetes does not answer'}`);
}
