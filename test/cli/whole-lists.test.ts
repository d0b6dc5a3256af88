import { afterEach, describe, expect, it } from 'vitest';
import { json } from '../api/servers.ts';
import { type Answer, broker } from './broker.ts';
import { nodeTool } from './own-tool.ts';
import { run } from './world.ts';

const [, program = ''] = process.argv;
const throughLink = () => process.argv.splice(1, 1, '/usr/local/bin/rabbitmqctl');
afterEach(() => process.argv.splice(1, 1, program));

const queue = (name: string, more = {}) => ({ vhost: '/', name, type: 'classic', state: 'running', ...more });
const common = { 'GET vhosts': [{ name: '/' }], 'GET nodes': [{ name: 'rabbit@mq1', running: true, mem_used: 1 }] };

async function ask(answers: Readonly<Record<string, Answer>>, line: string, stdout = '') {
  const tool = nodeTool((await broker({ ...common, ...answers })).url, { stdout });
  return { ...(await run(['--config', tool.config, ...line.split(' ')])), calls: tool.calls() };
}

describe('the statistics count a former leader too', () => {
  const quorum = (messages: number) => [queue('q', { type: 'quorum', messages, consumers: 1 })];
  const line = 'list_queues -s name messages consumers';

  it('so a quorum queue has the count of its leader', async () => {
    const answer: Answer = (response, { query }) => json(response, quorum(query.enable_queue_totals ? 3 : 6));
    expect(await ask({ 'GET queues/%2F': answer }, line)).toMatchObject({ code: 0, stdout: 'q\t3\t1\n' });
  });

  it('but the 0 of a leader that has just been elected is not believed', async () => {
    const answer: Answer = (response, { query }) => json(response, quorum(query.enable_queue_totals ? 0 : 3));
    expect(await ask({ 'GET queues/%2F': answer }, line)).toMatchObject({ code: 0, stdout: 'q\t3\t1\n' });
  });

  it('so the list is partial if the queues do not answer', async () => {
    const answer: Answer = (response, { query }) => query.enable_queue_totals || json(response, quorum(6));
    const stderr = expect.stringContaining('may be too high');
    expect(await ask({ 'GET queues/%2F': answer }, line)).toMatchObject({ code: 69, stdout: 'q\t6\t1\n', stderr });
  });
});

describe('a queue that is down', () => {
  const [up, down] = [queue('up', { messages: 3 }), queue('lost', { state: 'down' })];
  const answering =
    (totals: readonly object[], ...records: readonly (readonly object[])[]): Answer =>
    (response, { query }) =>
      json(response, query.enable_queue_totals ? totals : ((records as object[][]).shift() ?? []));
  const omitted = () => ({ 'GET queues/%2F': answering([up], [up, down], [up, down]) });

  it('keeps its row, with unknown counts', async () => {
    const { code, stdout } = await ask(omitted(), 'list_queues name state messages -o json');
    expect([code, JSON.parse(stdout)[1]]).toEqual([0, { name: 'lost', state: 'down', messages: null }]);
  });

  it('is omitted through a link, as by the node tool', async () => {
    throughLink();
    expect(await ask(omitted(), 'list_queues -s')).toMatchObject({ code: 0, stdout: 'up\t3\n' });
  });

  it('is named if the node tool omits it, except through a link or with --online', async () => {
    const onNode = `omitted ${btoa('/\0lost')} rabbit@mq2\n`;
    const stderr = expect.stringContaining('this list lacks 1 queue that is down: lost on rabbit@mq2');
    expect(await ask({}, 'list_queues pid', onNode)).toMatchObject({ code: 69, stdout: onNode, stderr });
    expect(await ask({}, 'list_queues pid', 'a row\n')).toMatchObject({ code: 0 });
    expect(await ask({}, 'list_queues pid --online', onNode)).toMatchObject({ code: 0 });
    throughLink();
    expect(await ask({}, 'list_queues pid', onNode)).toMatchObject({ code: 0, calls: [expect.anything()] });
  });

  it('is not confused with one that has just been deleted', async () => {
    const answers = { 'GET queues/%2F': answering([up], [up, queue('gone')], [up]) };
    expect((await ask(answers, 'list_queues -s')).stdout).toBe('up\t3\n');
  });

  it('is found in the list with totals if no node has started it', async () => {
    const answers = { 'GET queues/%2F': answering([up, down], [up]), 'GET nodes': [{ running: false }] };
    expect((await ask(answers, 'list_queues -s name')).stdout).toBe('up\nlost\n');
  });
});

it('a quorum queue has a size, except through a link', async () => {
  const answers = { 'GET queues/%2F': [queue('q', { type: 'quorum', message_bytes: 1000 })] };
  expect((await ask(answers, 'list_queues -s name message_bytes')).stdout).toBe('q\t1000\n');
  throughLink();
  expect((await ask(answers, 'list_queues -s name message_bytes')).stdout).toBe('q\t\n');
});

describe('a consumer that has just subscribed', () => {
  const idle = { consumers: 0, messages: 0, consumer_details: [] };
  const answers = {
    'GET queues/%2F': [queue('new', idle), queue('idle', idle)],
    'GET queues/%2F/new': queue('new', idle),
    'GET consumers/%2F': [],
  };
  const onNode = `queue ${btoa('/\0new')} 1\nqueue ${btoa('/\0idle')} 0\nqueues_asked\n`;

  it('is counted for a filter on consumers, in one call', async () => {
    const { stdout, calls } = await ask(answers, 'list_queues -s name consumers --filter consumers=0', onNode);
    expect([stdout, calls.filter(({ tool }) => tool === 'rabbitmqctl').length]).toEqual(['idle\t0\n', 1]);
  });

  it('is counted in one call for all virtual hosts', async () => {
    const all = {
      'GET vhosts': [{ name: '/' }, { name: 'other' }],
      'GET queues': [queue('new', idle), queue('idle', { ...idle, vhost: 'other' })],
    };
    const line = 'list_queues -s --all-vhosts name consumers --filter consumers=0';
    const { stdout, calls } = await ask(all, line, onNode.replace(btoa('/\0idle'), btoa('other\0idle')));
    expect([stdout, calls.filter(({ tool }) => tool === 'rabbitmqctl').length]).toEqual(['other\tidle\t0\n', 1]);
  });

  it('is not looked for beside an idle time, which the question would reset', async () => {
    const line = 'list_queues name --filter consumers=0 --filter idle_seconds>7d';
    expect(await ask(answers, line, onNode)).toMatchObject({ code: 0, calls: [] });
  });

  it('costs a plain list no call', async () => {
    expect((await ask(answers, 'list_queues name consumers', onNode)).calls).toEqual([]);
  });

  it('is counted by describe-queue', async () => {
    const { stdout } = await ask(answers, 'describe-queue new -o json', onNode);
    expect(JSON.parse(stdout)).toMatchObject({ consumer_count: 1, consumers: null });
  });

  it('is counted and listed through a link', async () => {
    throughLink();
    expect((await ask(answers, 'list_queues -s name consumers', onNode)).stdout).toBe('new\t1\nidle\t0\n');
    expect((await ask(answers, 'list_consumers queue_name', onNode)).calls.at(-1)?.words).toContain('list_consumers');
  });
});

it('a missing virtual host is an empty list through a link', async () => {
  throughLink();
  expect(await ask({}, 'list_queues -s -p shpo')).toMatchObject({ code: 0, stdout: '', stderr: '' });
});

it('describe-exchange and a dry run fail after their answer if the route cannot be predicted', async () => {
  const answers = {
    'GET exchanges/%2F/x': { name: 'x', type: 'x-random', incoming: [] },
    'GET exchanges/%2F/x/bindings/source': [],
    'GET exchanges/%2F/x/bindings/destination': [],
    'GET policies/%2F': [],
  };
  const stdout = expect.stringContaining('cannot predict');
  expect(await ask(answers, 'describe-exchange x --routing-key a')).toMatchObject({ code: 69, stdout });
  expect(await ask(answers, 'publish_message --exchange x --dry-run')).toMatchObject({ code: 69, stdout });
});

it('describe-queue and list_nodes fail after their answer if a part is hidden', async () => {
  const answers = {
    'GET whoami': { name: 'watcher', tags: ['monitoring'] },
    ...{ 'GET queues': [], 'GET exchanges': [], 'GET queues/%2F/q': queue('q') },
  };
  expect(await ask(answers, 'list_nodes -s name leaders')).toMatchObject({
    ...{ code: 77, stdout: 'rabbit@mq1\tunknown\n' },
    stderr: expect.stringContaining('set_permissions'),
  });
  expect(await ask({ ...answers, 'GET nodes': 403 }, 'describe-queue q')).toMatchObject({
    ...{ code: 77, stdout: expect.stringContaining('Queue q') },
  });
});
