import { expect, it } from 'vitest';
import joinCluster from '../../src/commands/join_cluster.ts';
import { Unavailable } from '../../src/errors.ts';
import { runCommand } from './fakes.ts';

const args = { member: 'rabbit@mq0' };
const running = (rabbitmq_version: string) => ({ 'GET overview': { node: 'rabbit@mq1', rabbitmq_version } });

it('runs the node tool without confirmation if there is no terminal', async () => {
  const { seen, passed } = await runCommand(joinCluster, { args, answers: running('4.3.6') });
  expect([seen, passed]).toEqual([[], [undefined]]);
});

it('asks for confirmation on a terminal if the node runs a version with Khepri', async () => {
  const questions: string[] = [];
  const given = (answer: boolean) => ({
    args,
    answers: running('4.3.6'),
    rabbitmq: '4.3.6',
    interactive: true,
    confirm: async (question: string) => {
      questions.push(question);
      return answer;
    },
  });
  const no = await runCommand(joinCluster, given(false));
  expect([no.error?.exitCode, no.passed]).toEqual([64, []]);
  expect((await runCommand(joinCluster, given(true))).passed).toEqual([undefined]);
  expect(questions).toHaveLength(2);
  expect(questions[0]).toContain('deletes all of its data');
});

it.each([
  [0, []],
  [1, [expect.stringContaining('rabbitctl doctor rabbit@mq1')]],
])('joins if the eval before it exits with %i, and warns only of a failure', async (code, warnings) => {
  const { result, notes } = await runCommand(joinCluster, { args, code });
  expect(result?.kind === 'passed' && (await result.start(async () => {}))).toBe(0);
  expect(notes).toEqual(warnings);
});

const shut = { 'GET overview': new Unavailable('refused') };

it.each([
  ['a version that refuses by itself', { answers: running('3.10.8'), rabbitmq: '3.10.8' }],
  ['a node that is stopped, as its own tool says', { answers: shut, code: 69 }],
])('asks for no confirmation for %s', async (_, given) => {
  const { passed, error } = await runCommand(joinCluster, { args, interactive: true, ...given });
  expect([passed, error]).toEqual([[undefined], undefined]);
});

it('asks for confirmation if the node runs but its port is closed', async () => {
  const given = { args, answers: shut, code: 0, interactive: true, confirm: async () => false };
  expect((await runCommand(joinCluster, given)).passed).toEqual([]);
});
