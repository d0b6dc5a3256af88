import { calmTool } from '../lab/erlang-options.ts';
import type { Lab } from '../lab/lab.ts';
import { type Answer, Answers } from './answers.ts';
import { asBroker, exportPluginsDir, quote } from './as-broker.ts';

/** An SSH session that runs a host's node tools one after another, as an operator would. */
export class ToolSession {
  readonly #answers: Answers;

  constructor(lab: Lab, host: string) {
    this.#answers = new Answers(lab, host, `${asBroker} bash -s`);
    this.#answers.tell(`export RABBITMQ_CTL_ERL_ARGS="${calmTool}"`);
    this.#answers.tell(exportPluginsDir);
    this.#answers.tell('files=$(mktemp -d); trap "rm -r $files" EXIT');
  }

  /** The number of pending answers. */
  get waiting(): number {
    return this.#answers.waiting;
  }

  /** Does not throw on a non-zero exit code. */
  run(tool: string, argv: readonly string[], stdin = ''): Promise<Answer> {
    const words = [`/usr/lib/rabbitmq/bin/${tool}`, ...argv].map(quote).join(' ');
    // Uses a pipe, because with OTP 27 the tool waits forever for a line from a regular file.
    const input = `echo ${Buffer.from(stdin).toString('base64')} | base64 -d`;
    return this.#answers.ask(
      `${input} | timeout -k 5 120 ${words} >$files/out 2>$files/err; ` +
        `echo "$?:$(base64 -w0 <$files/out):$(base64 -w0 <$files/err)"`,
    );
  }

  end(): Promise<void> {
    return this.#answers.end();
  }
}
