import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { delimiter } from 'node:path';

/** Types commands into a real shell, as a person would, and shows their output. */
export class Shell {
  readonly #env: NodeJS.ProcessEnv;

  /** Programs in `binDirectory` come first. The user's own settings must not point them at another cluster. */
  constructor(binDirectory: string, variables: NodeJS.ProcessEnv) {
    const kept = Object.entries(process.env).filter(([name]) => !/^RABBIT(CTL|MQ)_|^(https?|all)_proxy$/i.test(name));
    this.#env = { ...Object.fromEntries(kept), ...variables, PATH: `${binDirectory}${delimiter}${process.env.PATH}` };
  }

  say(line: string): void {
    process.stdout.write(`\n# ${line}\n`);
  }

  /** Throws if the command fails or its output does not match. Without `expected`, the command gets our terminal. */
  async run(line: string, expected?: RegExp): Promise<void> {
    process.stdout.write(`$ ${line}\n`);
    const child = spawn('bash', ['-c', `set -o pipefail\n${line}`], {
      env: this.#env,
      stdio: ['ignore', expected ? 'pipe' : 'inherit', 'inherit'],
    });
    let stdout = '';
    child.stdout?.setEncoding('utf8').on('data', (chunk: string) => {
      stdout += chunk;
      process.stdout.write(chunk);
    });
    const [code, signal] = await once(child, 'close');
    if (code !== 0) throw new Error(`\`${line}\` ended with ${signal ?? code}`);
    if (expected && !expected.test(stdout)) throw new Error(`the output of \`${line}\` does not match ${expected}`);
  }
}
