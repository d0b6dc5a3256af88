import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Lab } from '../lab/lab.ts';

export interface Answer {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number;
}

type Waiting = { resolve: (answer: Answer) => void; reject: (error: Error) => void };

/**
 * An SSH session whose remote command answers each line in order with an exit code, stdout and stderr. The last two are
 * in base64.
 */
export class Answers {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #waiting: Waiting[] = [];
  #stderr = '';
  #failure: Error | undefined;

  /** The remote shell runs `command`. */
  constructor(lab: Lab, host: string, command: string) {
    this.#child = spawn('ssh', ['-F', lab.sshConfigFile, host, command]);
    this.#child.stdin.on('error', () => {});
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr += text;
    });
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#answer(line));
    this.#child.on('error', (error) => this.#fail(error));
    this.#child.on('close', () => this.#fail(new Error(`the session on ${host} ended: ${this.#stderr.trim()}`)));
  }

  /** The number of pending answers. */
  get waiting(): number {
    return this.#waiting.length;
  }

  get ended(): boolean {
    return this.#failure !== undefined;
  }

  /** Sends a line that gets no answer. */
  tell(line: string): void {
    this.#child.stdin.write(`${line}\n`);
  }

  /** Does not throw on a non-zero exit code. Throws if the session ends. */
  ask(line: string): Promise<Answer> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    this.tell(line);
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  async end(): Promise<void> {
    if (this.#failure !== undefined) return;
    const closed = new Promise((resolve) => this.#child.once('close', resolve));
    this.#child.stdin.end();
    await closed;
  }

  #answer(line: string): void {
    const [code = '', stdout = '', stderr = ''] = line.split(':');
    this.#waiting.shift()?.resolve({ code: Number(code), stdout: decode(stdout), stderr: decode(stderr) });
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    for (const { reject } of this.#waiting.splice(0)) reject(error);
  }
}

const decode = (text: string): string => Buffer.from(text, 'base64').toString('utf8');
