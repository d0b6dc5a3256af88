import { mkdtempDisposableSync, symlinkSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable, Writable } from 'node:stream';
import type { Config } from '@oclif/core';
import type { main as Main } from '../../src/cli/main.ts';
import { program, programArgv } from '../helpers/program.ts';
import { localEnvironment, type Operator } from '../hosts/operator.ts';
import { tryRun } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import type { Answer } from './answers.ts';

/** A standalone executable cannot run inside this process. */
export const canRunHere = program.endsWith('.js');

/** Runs rabbitctl as a child process. The environment selects the node. */
export function runOurs(lab: Lab, node: string, argv: readonly string[], stdin = ''): Promise<Answer> {
  const env = environment(lab, node);
  return tryRun(programArgv(argv), { env, input: stdin, deadline: 120 });
}

/** Runs rabbitctl under the name of a node tool. `operator` has the links in its home, and the config file. */
export function runThroughLink(operator: Operator, node: string, argv: readonly string[], stdin = ''): Promise<Answer> {
  const [tool = '', ...words] = argv;
  const env = { ...localEnvironment(operator.home), RABBITCTL_CONFIG: operator.configFile, RABBITMQ_NODENAME: node };
  return tryRun([join(operator.home, tool), ...words], { env, input: stdin, deadline: 120 });
}

/** Like `runOurs`, through a link with the name of the first word. */
export async function runAsTool(lab: Lab, node: string, argv: readonly string[], stdin = ''): Promise<Answer> {
  const [tool = '', ...words] = argv;
  using folder = mkdtempDisposableSync(join(tmpdir(), 'link-'));
  symlinkSync(program, join(folder.path, tool));
  return await tryRun([join(folder.path, tool), ...words], {
    env: environment(lab, node),
    input: stdin,
    deadline: 120,
  });
}

/** Runs rabbitctl's entry point in this process, which is much faster than starting a new one. */
export async function runOursHere(lab: Lab, node: string, argv: readonly string[]): Promise<Answer> {
  built ??= loadBuilt();
  const { main, config } = await built;
  const [stdout, stderr] = [new CapturedOutput(), new CapturedOutput()];
  const code = await main([...argv], config, {
    ...{ env: environment(lab, node), stdin: Readable.from([]), stdout, stderr },
    signal: AbortSignal.timeout(120_000),
  });
  return { stdout: stdout.text, stderr: stderr.text, code };
}

const environment = (lab: Lab, node: string) => ({
  PATH: process.env.PATH,
  HOME: process.env.HOME,
  LANG: 'C.UTF-8',
  RABBITCTL_CONFIG: lab.configFile,
  RABBITMQ_NODENAME: node,
});

let built: Promise<{ readonly main: typeof Main; readonly config: Config }> | undefined;

/** Loads the build as `bin/run.js` does. */
async function loadBuilt() {
  const { main, builtConfig } = createRequire(import.meta.url)('../../dist/code/main.cjs');
  return { main, config: await builtConfig() };
}

class CapturedOutput extends Writable {
  readonly #chunks: Buffer[] = [];

  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#chunks.push(chunk);
    done();
  }

  get text(): string {
    return Buffer.concat(this.#chunks).toString('utf8');
  }
}
