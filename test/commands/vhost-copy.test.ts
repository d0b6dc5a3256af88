import { describe, expect, it, vi } from 'vitest';
import { importedLinkVerdicts } from '../../src/checks/preflight/imported-links.ts';
import { invokedTool } from '../../src/cli/process/program.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';
import { type Answer, broker } from '../cli/broker.ts';
import { run } from '../cli/world.ts';
import { fakeApi } from './fakes.ts';

vi.mock('../../src/cli/process/program.ts', async (original) => ({
  ...(await original<object>()),
  invokedTool: vi.fn(),
}));

const limits = { component: 'vhost-limits', name: 'limits', value: { 'max-queues': 9 } };
const shovel = (uri: string, more: object = { 'src-queue': 'out' }) => ({
  component: 'shovel',
  name: 'ferry',
  value: { 'src-uri': uri, ...more },
});
const upstream = (...uri: string[]) => ({ component: 'federation-upstream', name: 'far', value: { uri } });
const ofShop = (...parameters: object[]) => ({ original_vhost_name: 'shop', parameters });
const whole = {
  rabbitmq_version: '4.0.5',
  users: [{ name: 'ann', password_hash: 'HUSH' }],
  vhosts: [{ name: 'shop' }, { name: 'bank' }],
  permissions: [{ vhost: 'shop', user: 'ann' }],
  global_parameters: [{ name: 'cluster_name', value: 'prod' }],
  parameters: [{ vhost: 'bank', ...shovel('amqp://ann:HUSH@far/bank') }],
  queues: ['shop', 'bank'].map((vhost) => ({ vhost, name: `of-${vhost}` })),
};

async function typed(line: string, file: object = {}, answers: Record<string, Answer> = {}) {
  const node = await broker({
    'GET overview': {
      node: 'rabbit@mq1',
      rabbitmq_version: '4.0.5',
      erlang_version: '27',
      listeners: [{ node: 'rabbit@mq1', port: 5672 }],
    },
    ...Object.fromEntries(['parameters', 'vhosts', 'exchanges', 'bindings/shop'].map((one) => [`GET ${one}`, []])),
    ...Object.fromEntries(['', '/shop', '/test'].map((place) => [`POST definitions${place}`, 204])),
    ...Object.fromEntries(['shop', 'test'].map((name) => [`GET vhosts/${name}`, { name }])),
    'GET definitions': whole,
    ...answers,
  });
  const env = { RABBITCTL_URL: node.url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  const ran = await run([...line.split(' '), '--api-only'], { env, input: JSON.stringify(file) });
  return { ...ran, posts: node.seen.filter(({ method }) => method === 'POST') };
}

describe('-p', () => {
  it.each(['-p', '--only-vhost'])('limits an export as %s', async (option) => {
    const { stdout } = await typed(`export_definitions - ${option} shop`);
    expect(stdout).toMatch(/^(?!.*(HUSH|bank)).*of-shop/s);
  });

  it('limits an import', async () => {
    const { posts } = await typed('import_definitions -p shop', whole);
    expect(posts).toMatchObject([{ path: 'definitions/shop', body: { queues: [{ name: 'of-shop' }] } }]);
    expect(JSON.stringify(posts)).not.toMatch(/bank|ann|prod/);
  });

  it('refuses a file without that virtual host', async () => {
    expect(await typed('import_definitions -p test', whole)).toMatchObject({ code: 65, posts: [] });
  });

  it('is ignored through a link, as by the node tool', async ({ onTestFinished }) => {
    vi.mocked(invokedTool).mockReturnValue('rabbitmqctl');
    onTestFinished(() => void vi.mocked(invokedTool).mockReset());
    expect(JSON.parse((await typed('export_definitions - -p shop')).stdout)).toEqual(whole);
    expect((await typed('import_definitions -p shop', whole)).posts).toMatchObject([{ body: whole }]);
  });
});

describe('the permissions in the export of one virtual host', () => {
  const file = { ...ofShop(), permissions: [{ user: 'ann', configure: '', write: '', read: '' }] };

  it('stay out of another one, whose creation a script learns too', async () => {
    const { stderr, posts } = await typed('import_definitions -p test -o json', file, {
      'GET whoami': { name: 'ops' },
      'GET vhosts/test': 404,
    });
    expect(stderr).toMatch(/permissions .* are not imported.*the import creates it/s);
    expect(JSON.stringify(posts.filter(({ path }) => path === 'definitions'))).toMatch(/^(?!.*ann).*vhosts/);
  });

  it('stop the import before its first write if their user is missing', async () => {
    expect(await typed('import_definitions', file)).toMatchObject({
      code: 69,
      stderr: expect.stringContaining('add_user ann'),
      posts: [],
    });
  });
});

describe('the links of an import', () => {
  it.each([
    ['another virtual host', '-p test', shovel('amqp:///shop')],
    ['the default virtual host', '-p shop', shovel('amqp://')],
    ['another host', '-p shop --yes', shovel('amqp://ann:HUSH@prod/shop')],
    ['another broker of the machine', '-p shop', shovel('amqp://localhost:5673/shop')],
    [
      'an upstream',
      '-p shop --dry-run',
      upstream('amqps://mq2?password=HUSH', 'amqps://mq3?password=a@HUSH', 'ann:HUSH'),
    ],
  ])('stop it if they read from %s', async (_, options, link) => {
    const { code, stderr, posts } = await typed(`import_definitions ${options}`, ofShop(link));
    expect([code, posts]).toEqual([69, []]);
    expect(stderr).toMatch(/^(?!.*HUSH).*would take messages.*--omit-links.*--allow-message-loss/s);
  });

  it.each([
    ['its virtual host', shovel('amqp:///shop')],
    ['a member', shovel('amqp://ann:HUSH@mq1/shop')],
    ['an exchange', shovel('amqp://prod/shop', { 'src-exchange': 'events' })],
    ['where they read already', shovel('amqp://ann:new@prod/old')],
  ])('pass if they read from %s', async (_, link) => {
    const present = { vhost: 'shop', ...shovel('amqp://ann:old@prod/old') };
    const answers = { [`GET parameters/shovel/shop/${present.name}`]: present };
    expect((await typed('import_definitions', ofShop(link), answers)).posts).toHaveLength(1);
  });

  it.each([
    ['--omit-links', 1],
    ['--allow-message-loss', 2],
  ])('are settled by %s', async (option, count) => {
    const { posts } = await typed(`import_definitions -p test ${option}`, ofShop(limits, shovel('amqp:///shop')));
    expect(posts).toMatchObject([{ body: { parameters: [limits, {}].slice(0, count) } }]);
  });

  it('block a run', async () => {
    const { objects } = parseDefinitions(JSON.stringify(whole), 'file');
    expect(
      await importedLinkVerdicts({ api: fakeApi({}), nodes: [], awaitsInstall: true } as never, objects),
    ).toMatchObject([
      { level: 'blocker', override: 'message-loss', problem: expect.stringContaining('amqp://far/bank') },
    ]);
  });
});

describe('a binding with a void value', () => {
  const ends = { vhost: 'shop', destination: 'q', destination_type: 'queue', routing_key: '' };
  const binding = { ...ends, source: 'amq.headers', arguments: { 'x-match': 'all', region: 'undefined' } };

  it('is named by an export', async () => {
    const { stderr } = await typed('export_definitions -', {}, { 'GET definitions': { bindings: [binding] } });
    expect(stderr).toContain('AMQP void');
  });

  it.each([
    [0, binding, []],
    [1, binding, [binding]],
    [1, { ...binding, source: 'amq.topic' }, []],
  ])('stops an import only if it is new and routes by headers (%#)', async (posts, one, present) => {
    const ran = await typed('import_definitions', { bindings: [one] }, { 'GET bindings/shop': present });
    expect(ran.posts, ran.stderr).toHaveLength(posts);
  });
});

it('obfuscate_usernames removes the logins of links', async () => {
  const uris = ['amqp://ann:p@HUSH@mq1/shop', 'amqps://bob@mq2?password=HUSH', 'amqp://mq3:5672/shop'];
  const answers = { 'GET definitions': { ...whole, parameters: [...whole.parameters, upstream(...uris)] } };
  const { stdout } = await typed('export_definitions - --transform obfuscate_usernames', {}, answers);
  expect(stdout).not.toMatch(/HUSH|ann|bob/);
  expect(JSON.parse(stdout).parameters[1].value.uri).toEqual([
    'amqp://obfuscated-user-1@mq1/shop',
    'amqps://obfuscated-user-2@mq2?password=***',
    'amqp://mq3:5672/shop',
  ]);
});
