import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { programArgv } from '../helpers/program.ts';

export interface Ended {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Starts a program in isolation: no config file, no rabbitctl variables, empty stdin. */
export function start(
  program: string,
  argv: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcessWithoutNullStreams {
  return spawn(program, argv, { env: { PATH: process.env.PATH ?? '', HOME: '/nonexistent', ...env }, stdio: 'pipe' });
}

export async function ended(child: ChildProcessWithoutNullStreams, input = ''): Promise<Ended> {
  const out: Buffer[] = [];
  const err: Buffer[] = [];
  child.stdout.on('data', (chunk: Buffer) => out.push(chunk));
  child.stderr.on('data', (chunk: Buffer) => err.push(chunk));
  // A program that does not read stdin may exit before the write.
  child.stdin.on('error', () => {}).end(input);
  const [code, signal] = await new Promise<[number | null, NodeJS.Signals | null]>((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (...how) => resolve(how));
  });
  return { code, signal, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() };
}

/** Starts rabbitctl. A script runs in the same Node as the tests. */
export function startTool(
  tool: string,
  argv: readonly string[],
  env: Readonly<Record<string, string>> = {},
): ChildProcessWithoutNullStreams {
  const [program = '', ...rest] = programArgv(argv, tool);
  return start(program, rest, env);
}

/** Runs rabbitctl until it exits. */
export function runTool(
  tool: string,
  argv: readonly string[],
  env: Readonly<Record<string, string>> = {},
  input = '',
): Promise<Ended> {
  return ended(startTool(tool, argv, env), input);
}
