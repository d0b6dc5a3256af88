import { expect, test } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import { type ManagementApi, path } from '../../src/api/management-api.ts';
import { NotFound } from '../../src/errors.ts';
import { pollHealthCheck } from '../../src/status/node-check.ts';

const check = path`health/checks/node-is-quorum-critical`;
const failed = () => new ApiRefused('503', { status: 503, answer: { status: 'failed', reason: 'two queues' } });

/** Returns the answers in order and repeats the last one. */
function answering(...answers: readonly (object | Error)[]): ManagementApi {
  let asked = 0;
  return {
    url: 'http://mq1:15672',
    request: async (_method, route) => {
      if (route === 'whoami') return { name: 'ops', tags: ['administrator'] };
      const answer = answers[Math.min(asked++, answers.length - 1)];
      if (answer instanceof Error) throw answer;
      return answer;
    },
  } as Partial<ManagementApi> as ManagementApi;
}

const wait = (api: ManagementApi, seconds: number) =>
  pollHealthCheck(api, { check, seconds, signal: new AbortController().signal, lacks: 'check of quorums' });

test('repeats a failing check until it passes', async () => {
  expect(await wait(answering(failed(), { status: 'ok' }), 5)).toMatchObject({ ok: true });
});

test('reports the server’s reason at the timeout', async () => {
  await expect(wait(answering(failed()), 0)).rejects.toMatchObject({
    ...{ message: 'time is up', exitCode: 69 },
    hint: expect.stringContaining('two queues'),
  });
});

test('does not count a version without the check as a failure of the node', async () => {
  await expect(wait(answering(new NotFound('no such page')), 5)).rejects.toThrow('before 3.8.10 HTTP has no check');
});
