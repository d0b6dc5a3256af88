import { describe, expect, test } from 'vitest';
import { AccessRefused, LoginRefused, TagNeeded } from '../../src/api/errors.ts';
import { type Method, type Path, path } from '../../src/api/management-api.ts';
import { getGlobalParameter } from '../../src/api/parameters.ts';
import { isMissingRoute } from '../../src/api/refusals.ts';
import { getCurrentUser, getUser } from '../../src/api/users.ts';
import { collectItems } from '../../src/async/items.ts';
import { tellingForbiddenFromMissing } from '../../src/cluster/forbidden-or-missing.ts';
import { changeVhost } from '../../src/cluster/vhosts.ts';
import changePassword from '../../src/commands/change_password.ts';
import publishMessage from '../../src/commands/publish_message.ts';
import setUserTags from '../../src/commands/set_user_tags.ts';
import { NotFound } from '../../src/errors.ts';
import { runCommand } from '../commands/fakes.ts';
import { logins, passwordHash, recordedVersions, recordingOf } from './recordings.ts';
import { api, bodyOf, failure, json, serve } from './servers.ts';

describe.each(recordedVersions)('the recorded answers of RabbitMQ %s', (version) => {
  const recording = recordingOf(version);

  /** A write that is not recorded succeeds, and goes to `written`. */
  async function brokerFor(username: string) {
    const written: unknown[] = [];
    const { port } = await serve(async (request, response) => {
      const target = (request.url ?? '').replace(/^\/api\/|\?.*/g, '');
      const answer = recording[`${username} ${request.method} ${target}`];
      if (answer) return json(response, answer.body, answer.status);
      if (target === 'overview') return json(response, { rabbitmq_version: version });
      if (request.method === 'GET') return json(response, { reason: `${target} is not recorded` }, 500);
      written.push(JSON.parse(await bodyOf(request)));
      response.writeHead(204).end();
    });
    return { api: tellingForbiddenFromMissing(api({ url: `http://127.0.0.1:${port}`, username }), username), written };
  }

  const refusalOf = async (login: string, method: Method, target: Path) =>
    failure((await brokerFor(login)).api.request(method, target));

  test.each(logins)('the login %s is recognised by its tag', async (login) => {
    expect(await getCurrentUser((await brokerFor(login)).api)).toEqual({ name: login, tags: [login] });
  });

  test('an administrator learns that a user, a parameter, a virtual host or a route is missing', async () => {
    const { api } = await brokerFor('administrator');
    expect(await failure(getUser(api, 'absent'))).toBeInstanceOf(NotFound);
    expect(await getGlobalParameter(api, 'absent')).toBeUndefined();
    for (const target of [path`vhosts/absent`, path`queues/closed/absent`])
      expect(await failure(api.request('GET', target))).toBeInstanceOf(NotFound);
    expect(isMissingRoute(await failure(api.request('GET', path`absent-route`)))).toBe(true);
  });

  test.each(logins)('a missing queue in an open virtual host is missing for %s', async (login) => {
    expect(await refusalOf(login, 'GET', path`queues/open/absent`)).toBeInstanceOf(NotFound);
  });

  test.each(logins.slice(1))('a closed virtual host is neither missing nor empty for %s', async (login) => {
    const { api } = await brokerFor(login);
    for (const ask of [
      () => api.request('GET', path`queues/closed/absent`),
      () => api.request('GET', path`policies/closed`),
      () => collectItems(api.items(path`queues/closed`)),
    ]) {
      const error = await failure(ask());
      expect(error).toBeInstanceOf(AccessRefused);
      expect(error.message).toContain(`user "${login}" has no permissions in virtual host "closed"`);
      expect(error.hint).toContain('set_permissions -p closed');
    }
  });

  test('a policymaker is not told that a policy of a closed virtual host is missing', async () => {
    expect(await refusalOf('policymaker', 'DELETE', path`policies/closed/absent`)).toMatchObject({ exitCode: 77 });
    expect(await refusalOf('policymaker', 'DELETE', path`policies/open/absent`)).toBeInstanceOf(NotFound);
  });

  test.each(logins)('a missing virtual host is missing for %s, unless this login cannot tell', async (login) => {
    const error = await refusalOf(login, 'GET', path`queues/absent`);
    const cannotTell = recording[`${login} GET queues/closed`]?.status === 404 && login !== 'monitoring';
    if (cannotTell)
      expect(error).toMatchObject({ exitCode: 77, message: expect.stringMatching(/or it does not exist$/) });
    else expect(error).toBeInstanceOf(NotFound);
  });

  test.each([
    ['open', 'absent', /no exchange .absent. in (vhost|virtual host) .open./],
    ['absent', '', /^Virtual host 'absent' does not exist$/],
  ])('publishing in the virtual host %s names what is missing', async (vhost, exchange, message) => {
    const { api } = await brokerFor('administrator');
    const { error } = await runCommand(publishMessage, { api, flags: { vhost, exchange } });
    expect(error).toMatchObject({ exitCode: 65, message: expect.stringMatching(message) });
  });

  test('a wrong login is told from a missing tag', async () => {
    expect(await refusalOf('stranger', 'GET', path`whoami`)).toBeInstanceOf(LoginRefused);
    for (const [login, target, tag] of [
      ['app', path`whoami`, 'management'],
      ['monitoring', path`users/absent`, 'administrator'],
      ['management', path`global-parameters/absent`, 'policymaker'],
    ] as const) {
      const error = await refusalOf(login, 'GET', target);
      expect(error).toBeInstanceOf(TagNeeded);
      expect(error.tag).toContain(tag);
    }
  });

  test('a change of tags keeps the password', async () => {
    const { api, written } = await brokerFor('administrator');
    const { error } = await runCommand(setUserTags, { api, args: { username: 'app', tag: ['monitoring'] } });
    expect([error, written]).toMatchObject([undefined, [{ password_hash: passwordHash }]]);
  });

  test('a change of the password finds the tags to keep', async () => {
    const { api, written } = await brokerFor('administrator');
    const { error } = await runCommand(changePassword, { api, args: { username: 'app', newpassword: 'new' } });
    expect([error, written]).toMatchObject([
      undefined,
      [{ password: 'new', tags: expect.toSatisfy((tags) => tags.length === 0) }],
    ]);
  });

  test('a change of a virtual host finds the fields to keep', async () => {
    const { api, written } = await brokerFor('administrator');
    await changeVhost({ api, version: async () => ({ rabbitmq: version, erlang: '27' }) }, 'open', {
      description: 'x',
    });
    expect(written).toMatchObject([{ description: 'x', tracing: false }]);
  });
});
