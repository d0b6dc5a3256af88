import { expect, it } from 'vitest';
import { joiningNodeChecks } from '../../../src/checks/preflight/joining-node.ts';
import { fakeApi } from '../../commands/fakes.ts';

/** The settings of the joining node name the default user `seed`. */
async function judge(users: readonly string[], vhosts: readonly string[]) {
  const api = fakeApi({ 'GET users': [{ name: 'ops' }], 'GET vhosts': [{ name: 'shop' }] });
  const tool = async (_: string, [, question = '']: readonly string[]) => ({
    stdout: question.includes('default_user') ? '{ok,<<"seed">>}' : '{ok,<<"/">>}',
  });
  const joining = { member: { name: 'rabbit@mq4', node: { tool } }, data: { queues: [], users, vhosts } };
  const survey = { members: [{ overview: {}, member: { node: { api } } }] };
  return joiningNodeChecks([joining as never])['newcomer-data']?.(survey as never, {} as never);
}

it('blocks a join that would delete users and virtual hosts', async () => {
  const problem = 'joining deletes what the cluster does not have: user alice, virtual host billing';
  expect(await judge(['ops', 'alice'], ['billing'])).toMatchObject([
    { level: 'blocker', override: 'data-loss', problem },
  ]);
});

it('lets a node join that has only its defaults and what the cluster has too', async () => {
  expect(await judge(['ops', 'seed'], ['shop'])).toMatchObject([{ level: 'ok' }]);
});
