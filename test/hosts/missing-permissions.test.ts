import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { ensureAlone } from './states.ts';

const vhost = 'a b/c';

withLab('trixie', 'an administrator with few permissions', (lab) => {
  test('names the permissions that an administrator lacks', async ({ onTestFinished }) => {
    const host = lab().hosts.at(-1);
    if (host === undefined) throw new Error('a lab has a host');
    await ensureAlone(host);
    const http = asAdministrator(lab(), host);
    await http('PUT', `vhosts/${encodeURIComponent(vhost)}`);
    await http('PUT', 'users/part', { password: 'part-secret', tags: 'administrator' });
    await http('PUT', `permissions/${encodeURIComponent(vhost)}/part`, {
      configure: '^own',
      write: '^own',
      read: '^own',
    });
    const operator = new Operator(lab(), { hosts: [host] });
    const restricted = new Operator(lab(), {
      hosts: [host],
      api: { username: 'part', password_command: ['echo', 'part-secret'] },
    });
    onTestFinished(async () => {
      operator.leave();
      restricted.leave();
      await http('DELETE', `vhosts/${encodeURIComponent(vhost)}`);
      await http('DELETE', 'users/part');
    });
    const done = async (...argv: string[]) =>
      expect({ argv, ...(await operator.run(...argv, '-p', vhost)) }).toMatchObject({ argv, code: 0, stderr: '' });
    await done('declare_queue', 'own');
    await done('declare_queue', 'other');
    await done('declare_exchange', 'own-exchange', '--type', 'topic');
    await done('declare_exchange', 'kept');
    const needs = async (permission: string, ...argv: string[]) => {
      const ended = await restricted.run(...argv, '-p', vhost);
      const says = `user "part" needs the permission ${permission} in virtual host "${vhost}"`;
      expect({ argv, ...ended }).toMatchObject({ argv, code: 77, stderr: expect.stringContaining(says) });
    };
    await needs('configure for queue "x"', 'declare_queue', 'x');
    await needs(
      'configure for queue "own-2" and read for queue "own-2" and write for exchange "dlx"',
      'declare_queue',
      'own-2',
      '--arguments',
      '{"x-dead-letter-exchange":"dlx"}',
    );
    await needs('configure for exchange "x"', 'declare_exchange', 'x');
    await needs('configure for exchange "kept"', 'delete_exchange', 'kept');
    await needs('configure for exchange "kept"', 'delete_exchange', '--pattern', '^kept$', '--yes');
    const bound = 'write for queue "other" and read for exchange "own-exchange"';
    await needs(bound, 'declare_binding', '--source', 'own-exchange', '--destination', 'other');
    await done('declare_binding', '--source', 'own-exchange', '--destination', 'other');
    await needs(bound, 'delete_binding', '--source', 'own-exchange', '--destination', 'other');
    await needs('write for exchange "kept"', 'publish_message', '--exchange', 'kept', '--payload', 'x');
    await needs('write for exchange amq.default', 'publish_message', '--routing-key', 'own', '--payload', 'x');
    await needs('read for queue "other"', 'get_messages', 'other');
    expect(await restricted.run('get_messages', 'own', '-p', vhost)).toMatchObject({ code: 0 });
  });
});
