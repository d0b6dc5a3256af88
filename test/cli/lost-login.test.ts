import { expect, it } from 'vitest';
import { json } from '../api/servers.ts';
import { broker, refuse } from './broker.ts';
import { nodeTool } from './own-tool.ts';
import { run } from './world.ts';

it('does not report a login as lost if it never worked, such as a remote guest', async () => {
  const node = await broker({
    'GET overview': 401,
    'GET queues': 401,
    'GET whoami': 401,
    'GET users/guest': 401,
    'DELETE users/guest': 401,
  });
  const tool = nodeTool(node.url, { stdout: 'Deleting user "guest" ...\n' });
  const { code, stderr } = await run(['--config', tool.config, 'delete_user', 'guest']);
  expect(code).toBe(0);
  expect(stderr).toMatch(/^Asking the node's own rabbitmqctl: .*\n$/);
  expect(tool.calls().filter(({ words }) => words.includes('delete_user'))).toHaveLength(1);
});

it.each([false, true])(
  'deletes its own user without a prompt, and says how to log in (terminal: %s)',
  async (terminal) => {
    let isThere = true;
    const node = await broker({
      'GET whoami': (response) =>
        isThere ? json(response, { name: 'me', tags: ['administrator'] }) : refuse(response, 401),
      'GET queues': [],
      'GET users/me': { name: 'me', tags: ['administrator'] },
      'DELETE users/me': (response) => {
        isThere = false;
        refuse(response, 204);
      },
    });
    const words = ['--url', node.url, '--username', 'me', 'delete_user', 'me'];
    const { code, stderr } = await run(words, { terminal, env: { RABBITCTL_PASSWORD: 'old' } });
    expect([code, isThere]).toEqual([0, false]);
    expect(stderr).toMatch(/^The broker no longer accepts rabbitctl's login as user "me"\.\n/);
    expect(stderr.replace(/\s+/g, ' ')).toMatch(
      /credentials: the user name is set by flag --username, the password by environment RABBITCTL_PASSWORD/,
    );
  },
);

it('does not report a lost administrator tag that the user never had', async () => {
  const node = await broker({
    'GET whoami': { name: 'me', tags: ['management'] },
    'GET users/me': { name: 'me', tags: ['management'] },
    'PUT users/me': 204,
  });
  const words = ['--url', node.url, '--username', 'me', 'change_password', 'me', 'new'];
  const { code, stderr } = await run(words, { env: { RABBITCTL_PASSWORD: 'old' } });
  expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
});
