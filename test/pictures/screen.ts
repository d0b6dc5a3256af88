import type { ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import xterm from '@xterm/headless';
import type { Operator } from '../hosts/operator.ts';
import { until } from '../lab/until.ts';

/** Runs rabbitctl in a terminal emulator of the size that `Operator.onTerminal` gives it. */
export class Screen {
  readonly terminal = new xterm.Terminal({ cols: 100, rows: 40, allowProposedApi: true });
  /** Resolves to the exit code, once the terminal shows all output. */
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcessWithoutNullStreams;

  constructor(operator: Operator, argv: readonly string[]) {
    this.terminal.write(`\x1b[1m$ rabbitctl ${argv.join(' ')}\x1b[0m\r\n`);
    this.#child = operator.onTerminal(...argv);
    this.#child.stdout.on('data', (chunk: Buffer) => this.terminal.write(chunk));
    this.ended = once(this.#child, 'close').then(
      ([code]) => new Promise((resolve) => this.terminal.write('', () => resolve(code))),
    );
  }

  get text(): string {
    const { active } = this.terminal.buffer;
    return Array.from({ length: active.length }, (_, row) => active.getLine(row)?.translateToString(true)).join('\n');
  }

  async shows(pattern: RegExp): Promise<void> {
    const hasEnded = () => this.#child.exitCode !== null;
    await until(`the screen to show ${pattern}`, async () => hasEnded() || pattern.test(this.text), { seconds: 1200 });
    if (!pattern.test(this.text)) throw new Error(`the command ended without ${pattern}:\n${this.text}`);
  }

  type(keys: string): void {
    this.#child.stdin.write(keys);
  }
}
