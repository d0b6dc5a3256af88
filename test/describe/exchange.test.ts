import { expect, test } from 'vitest';
import { type Answer, broker } from '../cli/broker.ts';
import { run } from '../cli/world.ts';

type Answers = Readonly<Record<string, Answer>>;

const toQueue = (destination: string, routing_key = '', args = {}) => ({
  destination,
  destination_type: 'queue',
  routing_key,
  arguments: args,
});
const toExchange = (name: string, key = '') => ({ ...toQueue(name, key), destination_type: 'exchange' });

const exchange = (name: string, type: string, bindings: readonly object[], more = {}): Answers => ({
  [`GET exchanges/%2F/${name}`]: { name, type, durable: true, arguments: {}, incoming: [], ...more },
  [`GET exchanges/%2F/${name}/bindings/source`]: bindings.map((binding) => ({ source: name, ...binding })),
  [`GET exchanges/%2F/${name}/bindings/destination`]: [],
});
const withAlternate = (name: string) => ({ arguments: { 'alternate-exchange': name } });

async function ask(answers: Answers, line: string) {
  const lists = { 'GET policies/%2F': [], 'GET operator-policies/%2F': [], 'GET queues/%2F': [] };
  const { url, requests } = await broker({ ...lists, 'GET vhosts': [{ name: '/' }], ...answers });
  const env = { RABBITCTL_URL: url, RABBITCTL_USERNAME: 'ops', RABBITCTL_PASSWORD: 'secret' };
  return { ...(await run(line.split(' '), { env })), requests: requests() };
}

const routeOf = async (answers: Answers, options: string) =>
  JSON.parse((await ask(answers, `describe-exchange x -o json ${options}`)).stdout).route;

test('reads only the exchanges that the message reaches, and a dry run prints the same route', async () => {
  const answers = {
    ...exchange('x', 'topic', [toExchange('y', 'a.*'), toExchange('elsewhere', 'b.*')]),
    ...exchange('y', 'fanout', [toQueue('q'), toExchange('x')]),
  };
  const described = await ask(answers, 'describe-exchange x --routing-key a.1');
  const dry = await ask(answers, 'publish_message --exchange x --routing-key a.1 --dry-run');
  const route = (text: string) => text.slice(text.indexOf('Message'));
  expect(route(dry.stdout)).toBe(route(described.stdout));
  expect(dry.stdout).toMatch(/Reaches +queue q\nRoute +x → exchange y with key a\.\*\n +y → queue q\n/);
  for (const { code, requests } of [described, dry]) {
    expect(code).toBe(0);
    expect(requests.filter((one) => /^(?!GET)|elsewhere|^GET (bindings|exchanges)\/%2F$/.test(one))).toEqual([]);
  }
});

test('the alternate exchange gets a message only if none of its keys matches', async () => {
  const answers = {
    ...exchange('x', 'direct', [toQueue('q', 'a')], withAlternate('y')),
    ...exchange('y', 'fanout', [toQueue('rest')]),
  };
  expect((await routeOf(answers, '--routing-key b --headers {"BCC":["a"]}')).queues).toEqual(['q']);
  expect(await routeOf(answers, '--routing-key b')).toMatchObject({
    queues: ['rest'],
    nearest_bindings: [{ routing_key: 'a' }],
  });
});

test.each([
  [{ n: 1 }, '{"n":1}', 'routed'],
  [{ n: 1 }, '{"n":"1"}', 'unroutable'],
  [{ n: 1 }, '{"n":1.0}', 'unknown'],
  [{ n: [1] }, '{"n":[1]}', 'unknown'],
  [{ n: 'undefined' }, '{"n":1}', 'unknown'],
  [{ n: 'undefined' }, '{}', 'unroutable'],
  [{ BCC: 'undefined' }, '{"BCC":[]}', 'unroutable'],
  [{ toString: 'undefined' }, '{}', 'unroutable'],
  [{ 'x-match': 'any', n: 'undefined', m: 2 }, '{"n":1,"m":2}', 'routed'],
])('a binding for %j and the headers %s: %s', async (args, headers, outcome) => {
  const route = await routeOf(exchange('x', 'headers', [toQueue('q', '', args)]), `--headers ${headers}`);
  expect(route.outcome).toBe(outcome);
});

test.each([
  ['x-random', {}, 'at random'],
  ['x-delayed-message', {}, 'side effects'],
  ['x-consistent-hash', { 'hash-property': 'message_id' }, 'a property'],
])('nothing behind an exchange of type %s is certain', async (type, args, reason) => {
  const answers = {
    ...exchange('x', 'fanout', [toQueue('sure'), toExchange('y')]),
    ...exchange('y', type, [toExchange('z')], { arguments: args }),
    ...exchange('z', 'fanout', [toQueue('maybe'), toQueue('sure')]),
  };
  expect(await routeOf(answers, '--routing-key a')).toMatchObject({
    outcome: 'unknown',
    queues: ['sure'],
    possible_queues: ['maybe'],
    router: { not_asked_because: expect.stringContaining(reason) },
  });
});

test('the nearest bindings take wildcards into account', async () => {
  const keys = ['invoice.#', 'order.us.created', 'user.*.deleted', 'order.*.canceled', '#.cancel'];
  const answers = exchange(
    'x',
    'topic',
    keys.map((key) => toQueue('q', key)),
  );
  const { nearest_bindings: nearest } = await routeOf(answers, '--routing-key order.eu.cancelled');
  expect(nearest.slice(0, 2)).toMatchObject([{ routing_key: 'order.*.canceled' }, { routing_key: '#.cancel' }]);
});

test('an argument overrides the policy, and a missing alternate exchange is named', async () => {
  const policy = (name: string, priority: number) => ({
    name,
    priority,
    pattern: 'x',
    definition: { 'alternate-exchange': name },
  });
  const answers = {
    ...exchange('x', 'direct', [], { ...withAlternate('gone'), policy: 'high' }),
    'GET policies/%2F': [policy('low', 0), policy('high', 1)],
  };
  const { stdout } = await ask(answers, 'describe-exchange x');
  expect(stdout).toMatch(
    /alternate-exchange = gone +argument\n +overrides high of policy high\nNot applied +policy low/,
  );
  expect(stdout).toContain('gone, which does not exist');
});

test('without statistics, the rates are unknown', async () => {
  const overview = { node: 'rabbit@mq1', rabbitmq_version: '4.0.5', erlang_version: '27.2', disable_stats: true };
  const answers = { ...exchange('x', 'direct', [], { incoming: undefined }), 'GET overview': overview };
  expect(JSON.parse((await ask(answers, 'describe-exchange x -o json')).stdout)).toMatchObject({
    publish_in_rate: null,
    unknown: [{ subject: 'rates' }],
  });
});

test('a route that cannot be read to its end is a partial answer', async () => {
  const answers = { ...exchange('x', 'fanout', [toExchange('y')]), ...exchange('y', 'fanout', []) };
  const frozen: Answer = () => {};
  const line = 'describe-exchange x --routing-key a --timeout 1 -o json';
  const { code, stdout } = await ask({ ...answers, 'GET exchanges/%2F/y/bindings/source': frozen }, line);
  expect([code, JSON.parse(stdout)]).toMatchObject([
    69,
    { type: 'fanout', route: null, unknown: [{ subject: 'route' }] },
  ]);
});

test('the default exchange takes a key that no URL can name, but such an exchange ends the route', async () => {
  const answers = {
    ...exchange('x', 'fanout', [toExchange('.')]),
    'GET exchanges/%2F/amq.default': { name: '', type: 'direct' },
    'GET queues/%2F': [{ name: '.' }],
  };
  expect((await ask(answers, 'describe-exchange amq.default --routing-key .')).stdout).toMatch(/Reaches +queue \.\n/);
  expect(await ask(answers, 'describe-exchange x --routing-key a')).toMatchObject({
    code: 69,
    stdout: expect.stringContaining('HTTP cannot address'),
  });
});

test('escapes control characters', async () => {
  const answers = exchange('x', 'direct', [toQueue('q\x1b[2J', '\x07', { '\x9b': '\n' })]);
  const { stdout } = await ask(answers, 'describe-exchange x --routing-key \x07');
  expect(stdout).toMatch(/Reaches +queue q\\e\[2J\n/);
  expect(stdout).not.toMatch(/[\x07\x1b\x9b]/);
});

test.each([
  ['describe-exchange absent', 'There is no exchange "absent"'],
  ['publish_message --exchange absent --dry-run', 'There is no exchange "absent"'],
  ['describe-exchange x --headers {"CC":"a"}', 'must be a list'],
  [`describe-exchange x --routing-key ${'é'.repeat(128)}`, '255 bytes'],
])('%s is refused', async (line, problem) => {
  const answers = { ...exchange('x', 'direct', []), 'GET vhosts/%2F': { name: '/' } };
  expect(await ask(answers, line)).toMatchObject({ code: 65, stderr: expect.stringContaining(problem) });
});
