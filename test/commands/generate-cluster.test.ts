import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { run } from '../cli/world.ts';
import { parseValid } from '../output/schemas.ts';

const home = mkdtempSync(join(tmpdir(), 'rabbitctl-generate-'));
afterAll(() => rmSync(home, { recursive: true }));
let paths = 0;
const newPath = () => join(home, `path ${paths++}`);

function definitions(content: object | string): readonly string[] {
  const path = newPath();
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return ['--definitions', path];
}

async function compose(...options: readonly string[]) {
  const directory = newPath();
  const ran = await run(['generate', 'compose', directory, ...options]);
  return { ...ran, directory, read: (file: string) => readFileSync(join(directory, file), 'utf8') };
}

const users = [{ name: 'admin', password_hash: '', tags: ['administrator'] }];

test('compose: writes private secrets, prints none, and overwrites nothing', async () => {
  const { code, stdout, stderr, directory, read } = await compose();
  expect([code, stderr]).toEqual([0, '']);
  const modes = ['.', 'password', 'erlang.cookie', 'definitions.json'].map(
    (file) => statSync(join(directory, file)).mode & 0o777,
  );
  expect(modes).toEqual([0o700, 0o600, 0o600, 0o644]);
  const other = await compose();
  for (const secret of ['password', 'erlang.cookie']) {
    const text = read(secret);
    expect(stdout + read('compose.yaml') + read('definitions.json') + other.read(secret)).not.toContain(text.trim());
    expect(await run(['generate', 'compose', directory])).toMatchObject({ code: 73 });
    expect(read(secret)).toBe(text);
  }
});

test('compose: the config file leads to the published ports', async () => {
  const { stdout, directory, read } = await compose(
    ...'--nodes 5 --version 4.1 --management-port 8000 -o json'.split(' '),
  );
  expect(parseValid(stdout, 'generate compose').nodes).toHaveLength(5);
  expect(parse(read('compose.yaml')).services.mq5).toMatchObject({
    image: `rabbitmq:\${RABBITMQ_VERSION:?}-management`,
    ports: ['127.0.0.1:5676:5672', '127.0.0.1:8004:15672'],
  });
  expect(read('.env')).toMatch(/^RABBITMQ_VERSION=4\.1$/m);
  const settings = await run(['--config', join(directory, 'rabbitctl.toml'), '-n', 'mq5', 'settings']);
  expect(settings.stdout).toContain('http://127.0.0.1:8004');
});

test('compose: places the export of a virtual host, and keeps large numbers', async () => {
  const queue = '{"name":"q","durable":true,"auto_delete":false,"arguments":{"n":9007199254740993}}';
  const { read } = await compose(...definitions(`{"original_vhost_name":"shop","queues":[${queue}]}`));
  expect(read('definitions.json')).toContain('9007199254740993');
  expect(JSON.parse(read('definitions.json'))).toMatchObject({
    queues: [{ vhost: 'shop' }],
    permissions: [{ vhost: 'shop' }, { vhost: '/' }],
  });
});

test('compose: omits the identity and the lock of the exported cluster', async () => {
  const names = ['cluster_name', 'internal_cluster_id', 'rabbitctl_lock', 'rabbitctl_plan', 'own'];
  const { read } = await compose(...definitions({ global_parameters: names.map((name) => ({ name, value: 'x' })) }));
  expect(JSON.parse(read('definitions.json')).global_parameters).toEqual([{ name: 'own', value: 'x' }]);
});

test.each([
  [{ users }, 'already have a user admin', '--admin ops'],
  [
    { policies: [{ vhost: '/', name: 'ha', pattern: '', definition: { 'ha-mode': 'all' } }] },
    'no mirrored queues',
    '--version 3.13',
  ],
  [
    { exchanges: [{ vhost: '/', name: 'e', type: 'x-random', durable: true, auto_delete: false }] },
    'no exchange type',
    '--plugins rabbitmq_random_exchange',
  ],
])('compose: refuses %j until an option allows it', async (content, says, remedy) => {
  const { code, stderr, directory } = await compose(...definitions(content));
  expect([code, stderr, existsSync(directory)]).toEqual([65, expect.stringContaining(says), false]);
  expect(await compose(...definitions(content), ...remedy.split(' '))).toMatchObject({ code: 0 });
});

test.each([
  ...['--nodes=0', '--nodes=1000', '--version=3.9', '--version=latest', '--name=a\nb', '--image=$X'],
  ...['--plugins=shovel', '--admin=a"', '--bind-address=mq', '--amqp-port=65534', '--amqp-port=15670'],
])('compose: refuses %j', async (option) => {
  const { code, directory } = await compose(option);
  expect([code, existsSync(directory)]).toEqual([64, false]);
});

async function kubernetes(...options: readonly string[]) {
  const { stdout } = await run(['generate', 'kubernetes', ...options]);
  return parseAllDocuments(stdout, { version: '1.1' }).map((document) => document.toJS());
}

test.each([
  ['--storage 2Gi', /^With --storage 2Gi, a disk alarm will block publishers/],
  ['--storage 900MB', /^With --storage 900M, a disk alarm/],
  ['--version 3.12', /^Current operators need RabbitMQ 3.13.7 or later, not 3.12/],
  ['--storage 3G --version 3.13', /^$/],
])('kubernetes: says whether the operator can work with %s', async (options, warning) => {
  const ran = await run(['generate', 'kubernetes', ...options.split(' ')]);
  expect(ran).toMatchObject({ code: 0, stderr: expect.stringMatching(warning) });
});

test('kubernetes: prints one resource, in which names stay strings', async () => {
  expect(
    await kubernetes(...'--name no --namespace 123 --nodes 5 --version 4.1 --memory 4Gi'.split(' ')),
  ).toMatchObject([
    {
      kind: 'RabbitmqCluster',
      metadata: { name: 'no', namespace: '123', annotations: { 'rabbitmq.com/legacy-startup-probe': 'true' } },
      spec: { replicas: 5, image: 'rabbitmq:4.1-management', resources: { limits: { memory: '4Gi' } } },
    },
  ]);
});

test('kubernetes: mounts the definitions where the broker loads them', async () => {
  const [secret, { spec }] = await kubernetes(...definitions({ users }));
  const { containers, volumes } = spec.override.statefulSet.spec.template.spec;
  const [{ name, mountPath }] = containers[0].volumeMounts;
  expect(volumes).toEqual([{ name, secret: { secretName: secret.metadata.name } }]);
  expect(containers[0].command[2]).toContain(`load_definitions \\"${mountPath}/definitions.json`);
  expect(spec.rabbitmq).toBeUndefined();
  expect(JSON.parse(atob(secret.data['definitions.json']))).toMatchObject({ users, vhosts: [{ name: '/' }] });
});

test.each([
  ['has no users', { vhosts: [] }],
  ['1 MiB', { users, global_parameters: [{ name: 'large', value: 'x'.repeat(2 ** 20) }] }],
])('kubernetes: refuses definitions with "%s"', async (says, content) => {
  const ran = await run(['generate', 'kubernetes', ...definitions(content)]);
  expect(ran).toEqual({ code: 65, stdout: '', stderr: expect.stringContaining(says) });
});

test('compose: omits the default queue type "undefined", at which the import of 3.13.7 stops', async () => {
  const vhosts = [{ name: 'shop', metadata: { description: 'kept', default_queue_type: 'undefined' } }];
  const { read } = await compose('--version', '3.13', ...definitions({ vhosts }));
  expect(JSON.parse(read('definitions.json')).vhosts).toContainEqual({
    name: 'shop',
    metadata: { description: 'kept' },
  });
});
