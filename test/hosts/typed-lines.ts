import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { quoteWords } from '../../src/text/quote.ts';
import { programArgv } from '../helpers/program.ts';
import { tryRun } from '../lab/child-process.ts';
import type { Lab } from '../lab/lab.ts';
import { localEnvironment } from './operator.ts';

/**
 * Types a line into a shell in which `rabbitctl` and `ssh` reach the lab, and returns its output. The shell's home, with
 * the file `transcript`, lasts as long as the lab.
 */
export async function typeLine(lab: Lab, line: string, expectedCode = 0): Promise<string> {
  const home = join(lab.directory, 'home');
  mkdirSync(home, { recursive: true });
  writeFileSync(join(home, 'transcript'), `$ ${line}\n`, { flag: 'a' });
  const script = `cd; set -o pipefail
rabbitctl() { ${quoteWords(programArgv([]))} "$@"; }
ssh() { command ${quoteWords(['ssh', '-F', lab.sshConfigFile])} "$@"; }
{ ${line}; } 2>&1 | tee -a transcript`;
  const env = { ...localEnvironment(home), RABBITCTL_CONFIG: lab.configFile };
  const { code, stdout, stderr } = await tryRun(['bash', '-c', script], { env, deadline: 3600 });
  expect(code, `${line}\n${stdout.slice(-8000)}${stderr}`).toBe(expectedCode);
  return stdout;
}

/** Types the printed commands that have a line of their own and match `topic`, each once. Restarts skip their trial. */
export async function typeAdvice(lab: Lab, output: string, topic: RegExp, restartOptions = ''): Promise<void> {
  const lines = [...new Set(output.match(/(?<=^ +)(rabbitctl|echo|ssh) .*/gm))].filter((line) => topic.test(line));
  expect(lines, output).not.toEqual([]);
  for (const line of lines) {
    const restart = `${line} --yes ${line.includes('--put') ? '--skip-trial' : ''} ${restartOptions}`;
    await typeLine(lab, line.includes('rolling-restart') ? restart : line);
  }
}
