import { beforeEach, describe, expect, it, vi } from 'vitest';
import { invokedTool } from '../../../src/cli/process/program.ts';
import { type Answer, broker } from '../broker.ts';
import { nodeTool } from '../own-tool.ts';
import { run, World } from '../world.ts';

vi.mock('../../../src/cli/process/program.ts', async (original) => ({
  ...(await original<object>()),
  invokedTool: vi.fn(),
}));
beforeEach(() => void vi.mocked(invokedTool).mockReset());

const classic = { vhost: '/', name: 'q', type: 'classic', state: 'running', messages: 7, messages_ready: 7 };
const quorum = { ...classic, type: 'quorum', members: ['a', 'b', 'c'], online: ['a', 'c'] };
const members = (...down: string[]) => [...'abc'].map((name) => ({ name, running: !down.includes(name) }));

/** With `typed`, the command runs on a terminal. */
async function type(line: string, queue: object, more: Readonly<Record<string, Answer>> = {}, typed?: string) {
  const node = await broker({
    ...{ 'GET queues/%2F/q': queue, 'GET queues/%2F': [queue], 'GET nodes': members('b') },
    ...{ 'DELETE queues/%2F/q': 204, 'DELETE queues/%2F/q/contents': 204, 'DELETE vhosts/%2F': 204, ...more },
  });
  const world = new World({ terminal: typed !== undefined });
  const running = world.run(['--url', node.url, '--api-only', '--no-color', ...line.split(' ')]);
  if (typed)
    await vi.waitUntil(() => world.stderr.includes('[y/N]'), 60_000).then(() => world.stdin.write(`${typed}\n`));
  return { ...(await running), hasDeleted: node.requests().some((request) => request.startsWith('DELETE')) };
}

describe('a side effect', () => {
  const loss = expect.stringMatching(/queue "q" in virtual host "\/": its copy on b is out\s+of reach/);

  it.each(['delete_queue q', 'delete_queue --pattern ^q', 'delete_vhost /'])('stops %s in a script', async (line) => {
    for (const option of ['', ' --yes', ' --dry-run'])
      expect(await type(line + option, quorum)).toMatchObject({ code: 69, stderr: loss, hasDeleted: false });
    const accepted = `${line} --yes --allow-message-loss`;
    expect(await type(accepted, quorum)).toMatchObject({ code: 0, stderr: loss, hasDeleted: true });
    expect(await type(`${accepted} --dry-run`, quorum)).toMatchObject({ code: 0, stderr: loss, hasDeleted: false });
  });

  it('is asked about on a terminal, where --yes does not answer', async () => {
    const empty = { ...quorum, messages: 0 };
    expect(await type('delete_queue q', empty, {}, 'n')).toMatchObject({ code: 64, stderr: loss, hasDeleted: false });
    expect(await type('delete_queue q --yes', empty, {}, '')).toMatchObject({ code: 69, hasDeleted: false });
  });

  it('is not looked for through a link', async () => {
    vi.mocked(invokedTool).mockReturnValue('rabbitmqctl');
    expect(await type('delete_queue q', quorum, {}, '')).toMatchObject({ code: 0, hasDeleted: true });
  });

  it.each([
    ['every node runs', quorum, { 'GET nodes': members() }],
    ['the node that is down has no replica', { ...quorum, members: ['a', 'c'] }, {}],
    ['the replica was on a former member', { ...quorum, members: ['a', 'z'], online: ['a'] }, {}],
    ['the queue is classic', classic, {}],
  ])('does not exist if %s', async (_, queue, more) => {
    expect(await type('delete_queue q', queue, more)).toMatchObject({ code: 0, hasDeleted: true });
  });

  it('is judged by the queue for a login that cannot list the nodes', async () => {
    expect(await type('delete_queue q', quorum, { 'GET nodes': 403 })).toMatchObject({ code: 69, stderr: loss });
    const unknown = await type('delete_queue q', { ...classic, type: 'stream' }, { 'GET nodes': 403 });
    expect(unknown).toMatchObject({ code: 69, stderr: expect.stringContaining('it is unknown') });
  });

  it.each([
    ['its copy on b', { stdout: `queue ${btoa('q')} rabbit_quorum_queue [b] -\nok\n` }],
    ['the effect on them is unknown', { code: 1 }],
  ])('is judged through the node without HTTP: %s', async (text, says) => {
    const tool = nodeTool('http://127.0.0.1:1', says);
    const ran = await run(['--config', tool.config, 'delete_queue', 'q']);
    expect(ran).toMatchObject({ code: 69, stderr: expect.stringContaining(text) });
    expect(tool.calls().filter(({ words }) => words.includes('delete_queue'))).toEqual([]);
  });
});

describe.each(['purge_queue q', 'delete_queue q', 'delete_vhost /'])('the messages that %s names', (line) => {
  const more = { 'GET nodes': members() };

  it('are shown on a terminal, with the cluster', async () => {
    const stderr = expect.stringMatching(/"q" in virtual host "\/": 7 messages\nCluster: http:.*Delete them\?/s);
    expect(await type(line, classic, more, 'n')).toMatchObject({ code: 64, stderr, hasDeleted: false });
    expect(await type(line, classic, more, 'y')).toMatchObject({ code: 0, stderr, hasDeleted: true });
  });

  it('need no answer in a script, with --yes, or if there are none', async () => {
    const done = { code: 0, stderr: '', hasDeleted: true };
    expect(await type(line, classic, more)).toMatchObject(done);
    expect(await type(`${line} --yes`, classic, more, '')).toMatchObject(done);
    expect(await type(line, { ...classic, messages: 0 }, more, '')).toMatchObject(done);
  });

  it('are listed by a dry run, which fails for a wrong name', async () => {
    const stderr = expect.stringContaining('7 messages');
    expect(await type(`${line} --dry-run`, classic, more)).toMatchObject({ code: 0, stderr, hasDeleted: false });
    const real = await type(`${line}x`, classic, more);
    expect([real.code > 0, (await type(`${line}x --dry-run`, classic, more)).code]).toEqual([true, real.code]);
  });
});

it('delete_queue --if-empty keeps unacknowledged messages, except through a link', async () => {
  const busy = { ...classic, messages_ready: 0, messages_unacknowledged: 7 };
  const stderr = expect.stringContaining('hold 7 unacknowledged messages');
  expect(await type('delete_queue q -e', busy)).toMatchObject({ code: 64, stderr, hasDeleted: false });
  vi.mocked(invokedTool).mockReturnValue('rabbitmqctl');
  expect(await type('delete_queue q -e', busy)).toMatchObject({ code: 0, hasDeleted: true });
});

it('delete_queue --if-empty keeps them without HTTP too', async () => {
  const tool = nodeTool('http://127.0.0.1:1', { stdout: '{classic,[{messages_ready,0},{messages_unacknowledged,3}]}' });
  const ran = await run(['--config', tool.config, 'delete_queue', 'q', '-e']);
  expect(ran).toMatchObject({ code: 64, stderr: expect.stringContaining('hold 3 unacknowledged messages') });
});

it.each(['purge_queue', 'delete_queue'])('%s refuses a wildcard that selects more than it seems', async (command) => {
  const listed = (name: string) => ({ 'GET queues/%2F': [classic, { ...classic, name }] });
  const stderr = expect.stringMatching(/q\* also selects "other".*write '\^q\.\*\$'/s);
  const refused = await type(`${command} --pattern q* --yes`, classic, listed('other'));
  expect(refused).toMatchObject({ code: 64, stderr, hasDeleted: false });
  expect(await type(`${command} --pattern q* --yes`, classic, listed('q2'))).toMatchObject({ hasDeleted: true });
});

it.each([
  ['a backlog', {}, 'ann', 69],
  ['a message in progress', { messages: 1, messages_ready: 0 }, 'ann', 0],
  ['an exclusive queue', { exclusive: true }, 'ann', 0],
  ['a consumer that stays', {}, 'bob', 0],
])('closing the last consumer of an auto-delete queue: %s', async (_, queue, other, code) => {
  const consumers = ['ann', other].map((user) => ({ queue: classic, channel_details: { user } }));
  const queues = [{ ...classic, auto_delete: true, ...queue }];
  const more = { 'GET queues': queues, 'GET consumers': consumers, 'DELETE users/ann': 204 };
  const ran = await type('delete_user ann', classic, more);
  expect(ran).toMatchObject({ code, hasDeleted: code === 0 });
});

it('does not take a refused list of queues for no backlog', async () => {
  const ran = await type('close_all_connections why', classic, {
    'GET queues/%2F': 404,
    'GET queues': [{ ...classic, auto_delete: true }],
    'GET consumers': [{ queue: classic, channel_details: { user: 'ann' } }],
  });
  expect(ran).toMatchObject({ code: 69, stderr: expect.stringContaining('loses 7 messages'), hasDeleted: false });
});

it.each([
  ['4.4.2', '^new', 69],
  ['4.4.2', '^old', 0],
  ['4.2.5', '^new', 0],
  ['3.13.7', '^new', 0],
  ['1.0.0 of a product', '^new', 69],
])('set_permissions on %s to %s, beside the backlog of an auto-delete queue', async (version, pattern, code) => {
  const ran = await type(`set_permissions ann ${pattern} .* .*`, classic, {
    'GET version': version === '3.13.7' ? 404 : (response) => response.end(JSON.stringify(version)),
    // The overview would wait for a frozen peer.
    'GET overview': version.includes('product') ? { node: 'a', rabbitmq_version: '4.4.2' } : 500,
    'GET queues/%2F': [{ ...classic, auto_delete: true }],
    'GET consumers/%2F': [{ queue: classic, channel_details: { user: 'ann' } }],
    'GET users/ann/permissions': [{ vhost: '/', configure: '^old', write: '.*', read: '.*' }],
    'PUT permissions/%2F/ann': 204,
  });
  expect(ran).toMatchObject({ code });
});

it('lets the option accept a question that has failed', async () => {
  const more = { 'GET queues': 500, 'DELETE users/ann': 204 };
  expect(await type('delete_user ann', classic, more)).toMatchObject({ code: 69, hasDeleted: false });
  expect(await type('delete_user ann --allow-message-loss', classic, more)).toMatchObject({ hasDeleted: true });
});

it.each([
  ['other ^ev {"alternate-exchange":"x"} --priority 2', 'default', 69],
  ['other ^ev {"alternate-exchange":"x"} --priority 2', 'never', 0],
  ['other ^ev {"alternate-exchange":"x"}', 'default', 0],
  ['federate ^ev {"federation-upstream":"west"} --priority 1', 'default', 0],
  ['federate ^ev {"federation-upstream":"west","alternate-exchange":"x"} --priority 1', 'default', 69],
])('set_policy %s, for an exchange that is federated with the mode %s', async (words, mode, code) => {
  const definition = { 'federation-upstream': 'west' };
  const value = { 'resource-cleanup-mode': mode };
  const ran = await type(`set_policy ${words}`, classic, {
    'GET policies/%2F': [{ vhost: '/', name: 'federate', pattern: '^ev', 'apply-to': 'all', priority: 1, definition }],
    'GET operator-policies/%2F': [],
    'GET exchanges': [{ vhost: '/', name: 'events', policy: 'federate' }],
    'GET parameters': [{ vhost: '/', component: 'federation-upstream', name: 'west', value }],
    ...{ 'PUT policies/%2F/other': 204, 'PUT policies/%2F/federate': 204 },
  });
  expect(ran).toMatchObject({ code, stderr: code ? expect.stringContaining('on the upstream "west"') : '' });
});

it.each([
  ['set_policy other ^ev {"max-length":5} --priority 2', {}, 69],
  ['set_policy other ^ev {"max-length":5} --priority 1', {}, 69],
  ['set_policy rest ^ev {"max-length":5} --priority 1', {}, 69],
  ['set_policy rest ^other {"alternate-exchange":"unrouted"}', {}, 69],
  ['set_policy other ^ev {"max-length":5}', {}, 0],
  ['set_policy other ^ev {"max-length":5} --priority 2 --apply-to queues', {}, 0],
  ['set_policy other ^ev {"alternate-exchange":"unrouted"} --priority 2', {}, 0],
  ['set_policy other ^ev {"max-length":5} --priority 2', { 'alternate-exchange': 'unrouted' }, 0],
  ['clear_policy rest', {}, 0],
])('%s, for an exchange whose policy has an alternate exchange, with the arguments %j', async (line, args, code) => {
  const definition = { 'alternate-exchange': 'unrouted' };
  const ran = await type(line, classic, {
    'GET policies/%2F': [{ vhost: '/', name: 'rest', pattern: '^ev', 'apply-to': 'all', priority: 1, definition }],
    'GET operator-policies/%2F': [],
    'GET exchanges/%2F': [
      { vhost: '/', name: 'events', policy: 'rest', arguments: args },
      { vhost: '/', name: 'unrouted' },
    ],
    ...{ 'PUT policies/%2F/other': 204, 'PUT policies/%2F/rest': 204, 'DELETE policies/%2F/rest': 204 },
  });
  expect([ran.code, ran.stderr.includes('would lose its alternate')]).toEqual([code, code === 69]);
});

it.each([
  ['queues transfer_leadership retry b', 69],
  ['queues transfer_leadership retry a', 0],
  ['queues transfer_leadership q b', 0],
  ['rebalance all', 69],
])('%s, while the queue retry dead-letters', async (line, code) => {
  const args = { 'x-message-ttl': 1000, 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'work' };
  const samples = { messages_details: { samples: [{ sample: 7, timestamp: 1 }] } };
  const queues = [quorum, { ...quorum, name: 'retry', node: 'a', arguments: args, ...samples }];
  const node = await broker({ 'GET policies': [], 'GET queues': queues });
  const ran = await run(['--config', nodeTool(node.url).config, ...line.split(' ')]);
  expect([ran.code, ran.stderr.includes('--allow-dead-letter-loss')]).toEqual([code, code === 69]);
});

describe('the node tool lends no rights to a given login', () => {
  const env = { RABBITCTL_USERNAME: 'reader', RABBITCTL_PASSWORD: 'secret' };
  const reader = { 'GET whoami': { name: 'reader', tags: ['monitoring'] } };
  const refusing = { 'GET queues/%2F/q': quorum, 'GET queues/%2F': [quorum], 'DELETE queues/%2F/q': 403 };

  it.each([
    ['delete_queue q', reader],
    ['delete_queue q', {}],
    ['delete_queue q --force', reader],
    ['close_connection <a@b.1.2.3> why', reader],
  ])('%s with %j', async (line, login) => {
    const node = await broker({ ...refusing, 'GET nodes': members(), ...login });
    const tool = nodeTool(node.url);
    expect(await run(['--config', tool.config, ...line.split(' ')], { env })).toMatchObject({ code: 77 });
    expect(tool.calls().filter(({ words }) => words.includes(line.split(' ')[0] ?? ''))).toEqual([]);
  });

  it.each([
    ['{[monitoring],false}', 77],
    ['{[],true}', 77],
    ['{[monitoring],true}', 0],
    ['unknown', 0],
  ])('without HTTP, if the node answers %s', async (stdout, code) => {
    const tool = nodeTool('http://127.0.0.1:1', { stdout });
    expect(await run(['--config', tool.config, 'purge_queue', 'q'], { env })).toMatchObject({ code });
    expect(tool.calls().some(({ words }) => words.includes('purge_queue'))).toBe(code === 0);
  });
});
