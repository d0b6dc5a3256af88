import { describe, expect, it, vi } from 'vitest';
import { ApiRefused } from '../../src/api/errors.ts';
import { systemClock } from '../../src/async/clock.ts';
import { parseFilter } from '../../src/cli/flags/list.ts';
import { parseInput } from '../../src/cli/parsing/parse.ts';
import deleteQueue from '../../src/commands/delete_queue.ts';
import deleteVhost from '../../src/commands/delete_vhost.ts';
import purgeQueue from '../../src/commands/purge_queue.ts';
import updatePolicy from '../../src/commands/update_policy.ts';
import { TimedOut } from '../../src/errors.ts';
import { parseNamePattern, wildcardAdvice } from '../../src/format/name-pattern.ts';
import { serve, serveRaw } from '../api/servers.ts';
import { run } from '../cli/world.ts';
import { administrator, requests, rowsOf, runCommand } from './fakes.ts';

const yes = async () => true;
const writes = (seen: Parameters<typeof requests>[0]) => requests(seen).filter((line) => !line.startsWith('GET'));

it.each([
  ['update_policy --set a=1', 'name is missing'],
  ['update_policy p', 'no change was given'],
  ['update_policy p --pattern ^a --set a=1', 'a name cannot be combined with --pattern'],
  ['update_policy p --set max-length', 'takes KEY=VALUE'],
  ['update_policy p --set max-length=1,overflow=drop-head', 'Repeat --set'],
  ['update_policy p --unset a,b', 'Repeat --unset'],
  ['update_policy p --set a=1 --unset a', 'the key a is given twice'],
  ['update_policy p --set a=1 -p / --all-vhosts', 'cannot be used together'],
  ['delete_queue q --pattern ^a', 'a name cannot be combined with --pattern'],
  ['delete_queue --pattern ^a --force', '--force cannot be combined'],
  ['delete_queue --pattern *.dlq', "Nothing to repeat. For the wildcard *.dlq, write '^.*[.]dlq$'"],
  ['purge_queue', 'not enough arguments: queue is missing'],
  ['delete_vhost --pattern=', '--pattern is empty'],
  ['export_definitions - --only-vhost a -p b', 'different virtual hosts'],
  ['export_definitions - --only-vhost a --format erlang', '--only-vhost needs --format json'],
])('refuses %s', async (line, reason) => {
  expect(await run(line.split(' '))).toMatchObject({ code: 64, stderr: expect.stringContaining(reason) });
});

it.each(['delete_queue', 'purge_queue', 'delete_vhost'])('%s --pattern never reaches a node tool', async (command) => {
  // A refusal of the default login makes other commands fall back.
  const api = await serve((_, response) =>
    response.writeHead(401).end('{"error":"not_authorised","reason":"Login failed"}'),
  );
  const ssh = await serveRaw((socket) => socket.destroy());
  const route = ['--url', `http://127.0.0.1:${api.port}`, '--ssh', `ops@127.0.0.1:${ssh.port}`];
  const { code, stderr } = await run([command, '--pattern', '^a', '--yes', ...route]);
  expect([code, stderr, ssh.connections()]).toEqual([77, expect.not.stringContaining('Asking the node'), 0]);
});

it('knows a wildcard, and explains a pattern that selects nothing', async () => {
  const answers = { ...administrator, 'GET vhosts': [{ name: '/' }], 'GET queues': [], 'GET nodes': [] };
  const { notes } = await runCommand(deleteVhost, { flags: { pattern: /test-*/ }, answers });
  expect(notes).toEqual(['--pattern selects no virtual host to delete.']);
  expect(['.*', 'test-.*', '^a*$', 'a\\d*', 'plain'].filter(wildcardAdvice)).toEqual([]);
});

it('takes needless escapes in a pattern, and sizes in a filter', () => {
  const pattern = parseNamePattern(String.raw`^a\-[x\-z]\\-$`, '');
  expect(['a--\\-', 'a-y\\-'].map((name) => pattern.test(name))).toEqual([true, false]);
  expect([1e6, 1e6 + 1].map(parseFilter('memory>1MB').matches)).toEqual([false, true]);
  expect(() => parseFilter('uptime>5m').matches(1)).toThrow('not a number');
});

describe('update_policy', () => {
  const limit = {
    vhost: '/',
    name: 'limit',
    pattern: '^a',
    'apply-to': 'all',
    definition: { 'max-length': 1 },
    priority: 0,
  };
  const given = (current: object, flags: object = {}, queues: readonly object[] = []) => ({
    args: { name: 'limit' },
    flags: { set: [['max-length', 2]], unset: [], ...flags },
    answers: {
      'GET queues/%2F': queues,
      'GET operator-policies/%2F': [],
      'GET policies/%2F': [limit],
      'GET policies/%2F/limit': current,
      'PUT policies/%2F/limit': undefined,
    },
  });

  it('reads each value as JSON, or else as text', async () => {
    const values = ['5', '-1', '9007199254740993', '"5"', '["a","b"]', 'true', '7D', '007', 'a=b', ''];
    const { flags } = await parseInput(updatePolicy, 'update_policy', [
      ...values.flatMap((value) => ['--set', `k=${value}`]),
      'limit',
    ]);
    const parsed = (flags.set as [string, unknown][]).map(([, value]) => value);
    expect(parsed).toEqual([5, -1, 9_007_199_254_740_993n, '5', ['a', 'b'], true, '7D', '007', 'a=b', '']);
  });

  it.each([{ definition: { 'max-length': 1, expires: 5 } }, { pattern: '^b' }, { priority: 1 }])(
    'does not overwrite the change %j of another client',
    async (change) => {
      const { error, seen } = await runCommand(updatePolicy, given({ ...limit, ...change }));
      expect([error?.message, writes(seen)]).toEqual([expect.stringContaining('another client'), []]);
    },
  );

  it('converts times and sizes only for the keys that are numbers', async () => {
    const pairs = ['message-ttl=5m', 'max-length-bytes=2GB', 'max-age=5m'];
    const { flags } = await parseInput(updatePolicy, 'update_policy', [
      'p',
      ...pairs.flatMap((pair) => ['--set', pair]),
    ]);
    expect((flags.set as [string, unknown][]).map(([, value]) => value)).toEqual([300_000, 2e9, '5m']);
    expect(await run(['update_policy', 'p', '--set', 'expires=5M'])).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('expires takes milliseconds'),
    });
  });

  const full = { name: 'a', type: 'classic', state: 'running', messages_ready: 5 };

  it.each([
    ['max-length', 0, {}, /delete 5 of 5 messages/],
    ['max-length', 0, { arguments: { 'x-dead-letter-exchange': '' } }, /dead-letter 5 of/],
    ['max-length', 0, { state: 'down', messages_ready: 0 }, /number of messages is unknown/],
    ['max-length-bytes', 20, { message_bytes_ready: 50 }, /about 3 of 5/],
    ['max-length-bytes', 20, {}, /size is unknown/],
    ['expires', 60_000, {}, /delete it with its 5 messages/],
  ])('in a script, refuses %s=%d for a queue with %j, and says %s', async (key, value, queue, says) => {
    const sleep = vi.spyOn(systemClock, 'sleep').mockResolvedValue();
    const tighter = given(limit, { set: [[key, value]] }, [{ ...full, ...queue }]);
    const { error, seen } = await runCommand(updatePolicy, tighter).finally(() => sleep.mockRestore());
    expect([error?.hint, writes(seen)]).toEqual([expect.stringMatching(says), []]);
  });

  it.each([
    ['max-length', 2, {}, /^$/],
    ['max-length', 0, { name: 'b' }, /^$/],
    ['max-length', 0, { arguments: { 'x-overflow': 'reject-publish' } }, /^$/],
    ['message-ttl', 300, {}, /^$/],
    ['message-ttl', 300, { arguments: { 'x-message-ttl': 100 } }, /^Warning: .* x-message-ttl = 100 overrides it.$/],
  ])('in a script, sets %s=%d for a queue with %j, and says %s', async (key, value, queue, says) => {
    const { notes, seen } = await runCommand(
      updatePolicy,
      given(limit, { set: [[key, value]] }, [{ ...full, ...queue }]),
    );
    expect([notes.join('\n'), writes(seen).length]).toEqual([expect.stringMatching(says), 1]);
  });

  it('in a script, refuses if a hung queue blocks the counts', async () => {
    const tighter = given(limit, { set: [['max-length', 0]] });
    const list = ({ query }: { query: object }) =>
      'enable_queue_totals' in query ? Promise.reject(new TimedOut('no answer')) : [full];
    const { error, seen } = await runCommand(updatePolicy, {
      ...tighter,
      answers: { ...tighter.answers, 'GET queues/%2F': list },
    });
    expect([error?.hint, writes(seen)]).toEqual([expect.stringContaining('is unknown'), []]);
  });

  it('asks on a terminal before it deletes messages', async () => {
    const tighter = given(limit, { set: [['max-length', 0]] }, [full]);
    const { error, seen } = await runCommand(updatePolicy, {
      ...tighter,
      interactive: true,
      confirm: async () => false,
    });
    expect([error?.message, writes(seen)]).toEqual(['not confirmed, so nothing was changed', []]);
  });

  it('writes nothing if the policy has the values', async () => {
    const { notes, seen } = await runCommand(updatePolicy, given(limit, { set: [['max-length', 1]], unset: ['ttl'] }));
    expect([notes, writes(seen)]).toEqual([
      ['No selected policy has the key ttl. Did you mean message-ttl?', 'Nothing needs to change.'],
      [],
    ]);
  });

  it('suggests a similar name', async () => {
    const { error } = await runCommand(updatePolicy, { ...given(limit), args: { name: 'limti' } });
    expect(error).toMatchObject({ exitCode: 65, hint: expect.stringContaining('Did you mean limit?') });
  });
});

it.each([deleteQueue, purgeQueue])('does not take a queue that is down for a deleted one', async (command) => {
  const down = { vhost: '/', name: 'a', type: 'classic', state: 'down', messages: 0 };
  const questions: string[] = [];
  const { error } = await runCommand(command, {
    ...{ flags: { pattern: /^a/ }, answers: { ...administrator, 'GET queues/%2F': [down], 'GET queues/%2F/a': down } },
    confirm: async (question) => questions.push(question) > 0,
  });
  expect(questions).toEqual([expect.stringContaining('"a": number of messages unknown')]);
  expect(error?.message).toContain('exists, but is not available');
});

it('continues after a virtual host that was protected meanwhile', async () => {
  const answers = {
    ...administrator,
    'GET vhosts': [{ name: '/' }, { name: 'a' }, { name: 'b' }],
    'GET queues': [],
    'GET nodes': [{ name: 'rabbit@mq2', running: true }],
    'DELETE vhosts/a': new ApiRefused('protected', { status: 412, answer: {} }),
    'DELETE vhosts/b': undefined,
  };
  const { result, notes } = await runCommand(deleteVhost, { flags: { pattern: /./ }, answers, confirm: yes });
  expect(rowsOf(result)).toEqual([['b', 0, 0]]);
  expect(notes.join('\n')).toMatch(/^Skipped "a": it is protected/);
});
