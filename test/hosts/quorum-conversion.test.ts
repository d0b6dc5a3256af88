import { connect } from 'amqplib';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { listQueues } from '../../src/api/queues.ts';
import { policyMismatches } from '../../src/queues/quorum/convert.ts';
import { reassignPolicies } from '../../src/queues/quorum/policies.ts';
import { declarations, redeclarationOutcome } from '../../src/queues/quorum/redeclaration.ts';
import { convertSettings, foreignKeys, type Settings } from '../../src/queues/quorum/settings.ts';
import { droppableFeatures } from '../../src/run-options/conversion.ts';
import type { VhostPlan } from '../../src/runs/migration/plan/vhost-plan.ts';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { findRefusals } from '../../src/versions/refusals/refusals.ts';
import { api } from '../api/servers.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseReport } from '../output/parse-report.ts';
import { runsTier } from '../runner/tiers.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf, toolSays } from './states.ts';

for (const suite of ['bullseye', 'bookworm', 'trixie', 'forky'])
  withLab(suite, 'conversion to quorum queues', conversion);

const quorum = { 'x-queue-type': 'quorum' };
const settings = [
  ...Object.entries({
    'max-length': 9,
    'max-length-bytes': 99,
    'message-ttl': 60_000,
    expires: 600_000,
    'max-priority': 5,
  }),
  ...Object.entries({ 'dead-letter-exchange': 'dead', 'queue-mode': 'lazy', 'queue-version': 2, 'ha-mode': 'all' }),
  ...Object.entries({
    'queue-master-locator': 'min-masters',
    'alternate-exchange': 'other',
    'single-active-consumer': true,
  }),
  ...['drop-head', 'reject-publish', 'reject-publish-dlx'].map((value) => ['overflow', value] as const),
];

function conversion(lab: () => Lab): void {
  let host: LabHost;
  let http: AsAdministrator;
  let operator: Operator;
  let version: string;
  const vhosts: string[] = [];
  const client = () => api({ url: `http://${host.address}:15672`, password: async () => lab().password });
  const open = (vhost: string) =>
    connect({ hostname: host.address, username: lab().username, password: lab().password, vhost });
  const declare = (vhost: string, name: string, args: Settings = {}) =>
    http('PUT', `queues/${vhost}/${encodeURIComponent(name)}`, { durable: true, arguments: args });
  const setPolicy = (path: string, pattern: string, priority: number, definition: Settings) =>
    http('PUT', path, { pattern, priority, definition, 'apply-to': 'queues' });
  const policyNames = async (vhost: string) =>
    Object.fromEntries(
      (await listQueues(client(), vhost, ['policy'])).map(({ name, policy }) => [name, policy || undefined]),
    );
  async function newVhost(type?: string): Promise<string> {
    const name = `conversion-${vhosts.length}`;
    vhosts.push(name);
    await http('PUT', `vhosts/${name}`, { default_queue_type: type, defaultqueuetype: type });
    return name;
  }

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    http = asAdministrator(lab(), host);
    operator = new Operator(lab(), { hosts: [host] });
    version = ((await http('GET', 'overview')) as { rabbitmq_version: string }).rabbitmq_version;
  });
  afterAll(async () => {
    operator?.leave();
    for (const name of vhosts) await http('DELETE', `vhosts/${name}`);
  });

  test.runIf(runsTier('all'))('the broker accepts converted arguments, and refuses those that block', async () => {
    const vhost = await newVhost();
    for (const [index, [key, value]] of settings.entries()) {
      const old = { [`x-${key}`]: value };
      await declare(vhost, `new-${index}`, {
        ...convertSettings(old, 'argument', { version, drop: droppableFeatures }).kept,
        ...quorum,
      });
      // The broker accepts reject-publish-dlx, and then drops the oldest messages.
      if (
        value !== 'reject-publish-dlx' &&
        convertSettings(old, 'argument', { version }).changes[0]?.effect === 'blocks'
      )
        await expect(declare(vhost, `old-${index}`, { ...old, ...quorum })).rejects.toThrow(`x-${key}`);
    }
  });

  test.runIf(runsTier('all'))('exactly the foreign keys switch a policy off', async () => {
    const vhost = await newVhost();
    const expected: Record<string, string | undefined> = {};
    for (const [index, [key, value]] of settings.entries()) {
      const [name, definition] = [`${key}-${index}`, { [key]: value }];
      if (findRefusals('policies', { vhost, name, pattern: '', definition }, { version }).length > 0) continue;
      await setPolicy(`policies/${vhost}/${name}`, `^${name}$`, 0, definition);
      await declare(vhost, name, quorum);
      expected[name] = foreignKeys(definition, version).length > 0 ? undefined : name;
    }
    await reassignPolicies(client(), vhost, version);
    await expect.poll(() => policyNames(vhost), { timeout: 60_000 }).toEqual(expected);
  });

  async function compareDeclarations(defaultQueueType: string | undefined, relaxedCheck: boolean): Promise<void> {
    const vhost = await newVhost(defaultQueueType);
    await declare(vhost, 'orders', quorum);
    const args = {
      quorum,
      'no type': {},
      classic: { 'x-queue-type': 'classic' },
      'old arguments': { ...quorum, 'x-queue-mode': 'lazy', 'x-max-priority': 5 },
    };
    const connection = await open(vhost);
    for (const declaration of declarations) {
      // The rejected promise below carries the same error.
      const channel = (await connection.createChannel()).on('error', () => {});
      const request =
        declaration === 'passive'
          ? channel.checkQueue('orders')
          : channel.assertQueue('orders', { arguments: args[declaration] });
      const outcome = await request.then(
        () => 'accepted',
        (error) => (error.code === 406 ? 'refused' : error),
      );
      expect
        .soft(outcome, `${declaration}, default ${defaultQueueType}`)
        .toBe(redeclarationOutcome(declaration, { version, defaultQueueType, relaxedCheck }));
    }
    await connection.close();
  }

  test('predicts which client declarations of a converted queue succeed', async () => {
    await compareDeclarations(undefined, false);
    if (hasFeature(version, 'default_queue_type')) await compareDeclarations('quorum', false);
  });

  test.runIf(runsTier('all'))('predicts declarations with the relaxed check', async ({ skip, onTestFinished }) => {
    if (!hasFeature(version, 'relaxed_redeclaration')) skip();
    await toolSays(host, 'eval', 'application:set_env(rabbit, quorum_relaxed_checks_on_redeclaration, true).');
    onTestFinished(
      async () =>
        void (await toolSays(host, 'eval', 'application:unset_env(rabbit, quorum_relaxed_checks_on_redeclaration).')),
    );
    for (const type of [undefined, 'classic', 'quorum']) await compareDeclarations(type, true);
  });

  test.runIf(runsTier('all'))(
    'the default type quorum refuses clients of a classic queue',
    async ({ skip, onTestFinished }) => {
      if (!hasFeature(version, 'default_queue_type')) skip();
      const vhost = await newVhost('quorum');
      await declare(vhost, 'old', { 'x-queue-type': 'classic' });
      const connection = await open(vhost);
      onTestFinished(() => connection.close());
      await expect((await connection.createChannel()).on('error', () => {}).assertQueue('old')).rejects.toThrow('406');
    },
  );

  test('the plan changes nothing, and its copies give each queue the policy that it names', async () => {
    const vhost = await newVhost();
    const foreign = hasFeature(version, 'mirrored_queues') ? { 'ha-mode': 'all' } : { 'queue-mode': 'default' };
    await setPolicy(`policies/${vhost}/low`, '', 0, { 'max-length': 1 });
    await setPolicy(`policies/${vhost}/orders`, '^orders', 1, {
      ...foreign,
      'max-length': 500,
      'dead-letter-exchange': 'dead',
    });
    await setPolicy(`policies/${vhost}/bare`, '^bare', 2, foreign);
    await setPolicy(`operator-policies/${vhost}/cap`, '^orders', 0, { 'max-length': 300 });
    await declare(vhost, 'orders (Köln)', { 'x-queue-mode': 'lazy' });
    await declare(vhost, 'orders.bystander', quorum);
    for (const name of ['orders.new', 'bare']) await declare(vhost, name);
    const before = await http('GET', `definitions/${vhost}`);
    const planning = (...words: string[]) => operator.run('migrate-queues', 'plan', '-p', vhost, ...words);
    const [plan]: [Omit<VhostPlan, 'copies'> & { copies: (VhostPlan['copies'][number] & { applyTo: string })[] }] =
      parseReport((await planning('--json', '--api-only')).stdout).vhosts;
    expect(await http('GET', `definitions/${vhost}`)).toEqual(before);
    expect(plan.queues.map(({ outcome }) => outcome)).toEqual(['converted', 'converted', 'converted']);

    const expectPolicies = (when: 'before' | 'after') =>
      expect
        .poll(() => policyNames(vhost), { timeout: 60_000 })
        .toEqual({
          'orders.bystander': 'low',
          ...Object.fromEntries(plan.queues.map((queue) => [queue.name, queue[when].policy])),
        });
    for (const { applyTo, ...copy } of plan.copies)
      await http('PUT', `${copy.kind}/${vhost}/${copy.name}`, { ...copy, 'apply-to': applyTo });
    await expectPolicies('before');
    for (const queue of plan.queues) {
      await http('DELETE', `queues/${vhost}/${encodeURIComponent(queue.name)}`);
      await declare(vhost, queue.name, queue.arguments);
    }
    await reassignPolicies(client(), vhost, version);
    await expectPolicies('after');
    // The merged definition appears only with the statistics, seconds later.
    if (!runsTier('all')) return;
    const mismatches = async () => {
      const queues = await listQueues(client(), vhost, ['effective_policy_definition']);
      return plan.queues.flatMap((queue) =>
        policyMismatches(
          queue,
          queues.find(({ name }) => name === queue.name)?.effective_policy_definition ?? {},
          version,
        ),
      );
    };
    await expect.poll(mismatches, { timeout: 60_000, interval: 500 }).toEqual([]);
  });

  test.runIf(runsTier('all'))(
    '--measure uses the speed of this cluster and leaves nothing',
    async ({ onTestFinished }) => {
      const vhost = await newVhost();
      await declare(vhost, 'orders', { 'x-queue-mode': 'lazy' });
      const plugin = async (action: string) =>
        void outputOf(action, await operator.run('-n', host.node, 'plugins', action, 'rabbitmq_shovel'));
      await plugin('enable');
      onTestFinished(() => plugin('disable'));
      await expect
        .poll(async () => JSON.stringify(await http('GET', 'nodes?columns=enabled_plugins')), { timeout: 60_000 })
        .toContain('shovel');
      const before = await http('GET', 'vhosts?columns=name');
      const { code, stdout, stderr } = await operator.run(
        'migrate-queues',
        'plan',
        '-p',
        vhost,
        '--measure',
        '-o',
        'json',
      );
      expect(stderr).not.toMatch(/omits|Error/);
      expect({ code, ...JSON.parse(stdout) }).toMatchObject({ code: 0, blocked: false, speed: { source: 'measured' } });
      expect(await http('GET', 'vhosts?columns=name')).toEqual(before);
    },
  );
}
