import type { ExecOptions, Host, Output } from '../../../src/ssh/host.ts';

/** What a program answers; the exit code is 0 when it is not given. */
export type Answer = Partial<Pick<Output, 'stdout' | 'stderr' | 'code'>>;

/** A host that gives these answers in order, repeats the last one, and records its commands. */
export function answeringHost(...answers: readonly Answer[]) {
  const asked: (readonly string[])[] = [];
  const host: Host = {
    name: 'mq1',
    run: async (argv: readonly string[], _options?: ExecOptions) => {
      const answer = answers[Math.min(asked.length, answers.length - 1)];
      asked.push(argv);
      return { stdout: '', stderr: '', code: 0, seconds: 0, ...answer };
    },
    connect: () => Promise.reject(new Error('no tunnel')),
    close: async () => {},
  };
  return { host, asked };
}
