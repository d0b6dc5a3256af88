import { expect, onTestFinished } from 'vitest';
import { Operator } from '../operator.ts';

/** `type` runs a line of words, expects the exit code, and returns all output. Call it inside a test. */
export function operatorOf(config: string) {
  const operator = new Operator(config);
  onTestFinished(() => operator.leave());
  const type = async (line: string, code = 0) => {
    const ran = await operator.runAs({ deadline: 300 }, ...line.split(' '));
    expect(ran.code, `${line}\n${ran.stdout}${ran.stderr}`).toBe(code);
    return ran.stdout + ran.stderr;
  };
  return { operator, type };
}
