import { expect, test } from 'vitest';
import type { ManagementApi } from '../../../src/api/management-api.ts';
import { Unavailable } from '../../../src/errors.ts';
import { runningBroker } from '../../../src/runs/reach/open-members.ts';

const name = 'rabbit@mq2';
const withStatistics = {
  ...{ name, running: true, os_pid: '323', uptime: 3531 },
  applications: [{ name: 'rabbit', version: '4.0.5' }],
};

/** Returns the answers in order and repeats the last one. */
function answering(...answers: readonly (object | Error)[]): ManagementApi {
  let asked = 0;
  return {
    request: async () => {
      const answer = answers[Math.min(asked++, answers.length - 1)];
      if (answer instanceof Error) throw answer;
      return [{ name: 'rabbit@mq1', running: true, os_pid: '45' }, answer];
    },
  } as Partial<ManagementApi> as ManagementApi;
}

const look = (api: ManagementApi, alone = false) => runningBroker(api, name, { alone, pause: 0 });

test('waits for the pid of a broker that has no statistics yet', async () => {
  const justStarted = { name, running: true };
  const broker = await look(answering(justStarted, justStarted, withStatistics));
  expect(broker).toMatchObject({ pid: '323', version: '4.0.5' });
});

test('reports a broker that stops meanwhile as not running', async () => {
  expect(await look(answering({ name, running: true }, { name, running: false }))).toBeUndefined();
});

test('fails with the reason if statistics never arrive', async () => {
  await expect(look(answering({ name, running: true }))).rejects.toThrow(/no statistics or process id for it/);
});

test('if no node answers, a single member counts as stopped and any other as unknown', async () => {
  const down = new Unavailable('nobody');
  expect(await look(answering(down), true)).toBeUndefined();
  await expect(look(answering(down))).rejects.toBe(down);
});
