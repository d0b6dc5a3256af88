import { expect, it } from 'vitest';
import { type Answer, broker } from '../cli/broker.ts';
import { run } from '../cli/world.ts';

const backends =
  (list: string, cached = 'ldap'): Answer =>
  (response) =>
    response.end(
      `[{rabbit,[{auth_backends,[${list.replace(/\w+/g, 'rabbit_auth_backend_$&')}]}]},
      {rabbitmq_auth_backend_cache,[{cached_backend,rabbit_auth_backend_${cached}}]}]`,
    );
const permitted = (read: string) => ({
  'GET users/a.b/permissions': [{ vhost: '/', configure: '', write: '.*', read }],
});
const connected = { 'GET connections/username/a.b': [{ name: '10.0.0.1:1 -> 10.0.0.2:5672', vhost: '/' }] };

async function ask(changes: Readonly<Record<string, Answer>>, line: string) {
  const { url } = await broker({
    'GET users/a.b': { name: 'a.b', tags: ['\x1b[2J'], password_hash: 'SECRETHASH' },
    'GET user-limits/a.b': [],
    'GET users/a.b/topic-permissions': [{ vhost: '/', exchange: 'x', write: '^{username}$', read: '{client_id}' }],
    'GET connections/username/a.b': [],
    'GET exchanges/%2F/x': { type: 'topic' },
    'GET config/effective': backends('internal'),
    ...permitted('^q'),
    ...changes,
  });
  return run(['--url', url, 'describe-user', 'a.b', ...line.split(' ').filter(Boolean)]);
}

async function verdicts(changes: Readonly<Record<string, Answer>>, line = '--queue q') {
  const { code, stdout } = await ask(changes, `${line} -o json`);
  const { configure, write, read } = JSON.parse(stdout).access;
  return [code, configure.verdict, write.verdict, read.verdict];
}

const known = [0, 'refused', 'allowed', 'allowed'];
const unknown = [69, null, null, null];

it.each([
  ['internal,ldap', known],
  ['oauth2,internal', known],
  ['{ldap,internal}', known],
  ['ldap,internal', unknown],
  ['{internal,ldap},internal', unknown],
  ['{internal,[internal,http]}', unknown],
  ['cache,internal', unknown],
  ['oauth2', unknown],
  ['', unknown],
])('with the backends [%s]', async (list, expected) => {
  expect(await verdicts({ 'GET config/effective': backends(list) })).toEqual(expected);
});

it('looks behind the cache, and lets a later backend take a user without a password', async () => {
  expect(await verdicts({ 'GET config/effective': backends('cache', 'internal') })).toEqual(known);
  const user = { name: 'a.b', tags: [], has_password: false };
  expect(await verdicts({ 'GET config/effective': backends('internal,ldap'), 'GET users/a.b': user })).toEqual(unknown);
});

it.each(['config/effective', 'users/a.b/permissions'])('has no verdict without %s', async (path) => {
  expect(await verdicts({ [`GET ${path}`]: 403 })).toEqual(unknown);
});

it('leaves a pattern to the broker that JavaScript may read differently', async () => {
  expect(await verdicts(permitted('(?i)^Q'))).toEqual([69, 'refused', 'allowed', null]);
});

it.each([
  ['a.b', 'allowed'],
  ['b', 'refused'],
  // Only new versions escape the dot of the name.
  ['aXb', null],
])('expands the variables of a topic permission for the key %s', async (key, write) => {
  expect(await verdicts(permitted('x'), `--exchange x --routing-key ${key}`)).toEqual([69, 'refused', write, null]);
});

it.each(['', '-o json', '--debug'])('prints neither the hash nor control characters with "%s"', async (line) => {
  const { code, stdout, stderr } = await ask({}, line);
  expect([code, stdout]).toEqual([0, expect.stringContaining('[2J')]);
  expect(stdout + stderr).not.toContain('SECRETHASH');
  expect(stdout).not.toContain('\x1b');
});

it('is partial if the connections are hidden, and does not show them as none', async () => {
  const { code, stdout } = await ask({ 'GET connections/username/a.b': 403 }, '-o json');
  expect([code, JSON.parse(stdout)]).toMatchObject([77, { connections: null, limits: {} }]);
});

it('shows only the connections of a user of another backend', async () => {
  expect(await ask({ 'GET users/a.b': 404 }, '')).toMatchObject({ code: 67, stdout: '' });
  const { code, stdout } = await ask({ 'GET users/a.b': 404, ...connected }, '-o json');
  expect([code, JSON.parse(stdout)]).toMatchObject([69, { tags: null, permissions: null, connections: [{}] }]);
});
