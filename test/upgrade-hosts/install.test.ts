import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { tagsOf } from '../../src/api/users.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { makeAuthority, makeCertificate } from '../lab/certificates.ts';
import { tryRun } from '../lab/child-process.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { patchedPackages, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { expectDone, isAt, pausedIn, runAndAct, runWithFault } from './run-with-fault.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';

const installStates = ['host-names', 'install', 'configure', 'start'];
const joinStates = ['gate', ...installStates, 'reset', 'join', 'start-app', 'await-rejoin'];

// The tests of a suite build on each other.
for (const suite of ['trixie', 'bullseye', 'bookworm', 'forky']) {
  withOwnLab({ suite, hosts: 3, prefix: `ni${suite.slice(0, 2)}`, bare: true }, '--install', (lab) => {
    let operator: UpgradeOperator;
    let first: LabHost;
    let second: LabHost;
    let added: LabHost;
    const hasRamNodes = suite !== 'forky';
    const queueTypes = suite === 'bullseye' ? ['quorum'] : ['quorum', 'stream'];

    beforeAll(async () => {
      [first, second, added] = lab().hosts as [LabHost, LabHost, LabHost];
      operator = new UpgradeOperator(lab());
      await publish(lab(), await presentPackages(suite));
      for (const host of lab().hosts) await shell(host, 'rm -r /var/lib/apt/lists/*');
      await makeAuthority(operator.home, 'installation');
      await put(first, '/etc/tls/ca.pem', readFileSync(join(operator.home, 'ca.pem'), 'utf8'));
      await put(first, '/etc/rabbitmq/rabbitmq.conf', settingsOf(first));
      await put(first, '/etc/rabbitmq/enabled_plugins', '[rabbitmq_management,rabbitmq_shovel].\n');
      for (const host of [first, second]) await giveCertificate(host);
    });
    afterAll(() => operator?.leave());

    test('create-cluster survives an abort, and a kill in every state', async () => {
      const [definitions, password] = [join(operator.home, 'definitions.json'), join(operator.home, 'password')];
      writeFileSync(definitions, JSON.stringify({ vhosts: [{ name: 'shop' }] }));
      writeFileSync(password, defaultPassword);
      const create = [
        ...['create-cluster', first.name, second.name, '--install', '--name', 'new', '--definitions', definitions],
        ...['--admin', 'boss', '--admin-password-file', password, '--guest', 'delete', '--yes'],
      ];
      const resume = ['create-cluster', 'resume', '--yes'];
      await killAt(create, 'host-names', first);
      for (const state of ['install', 'configure']) await killAt(resume, state, first);
      expect(JSON.parse((await operator.run('create-cluster', 'status')).stdout).nodes).toMatchObject([
        { standing: 'half-way', problem: 'installed, not configured yet' },
        { standing: 'to-do' },
      ]);
      await expectBlocked(create, 'is installing RabbitMQ on its machine');
      const aborted = await operator.run('create-cluster', 'abort', '--yes');
      expect(aborted.code, toldBy(aborted)).toBe(76);
      expect(await shell(first, 'systemctl is-enabled rabbitmq-server; ls /var/lib/rabbitmq/mnesia')).toBe(
        'disabled\n',
      );
      await killAt(create, 'start', first);
      await killAt(resume, 'create-login', first);
      for (const state of joinStates) await killAt(resume, state, second);
      await api(first, 'users/guest', 'PUT', { password: 'guest', tags: '' });
      for (const state of ['name', 'import', 'admin', 'verify', 'release', 'guest']) await killAt(resume, state);
      expectDone(await operator.run(...resume));
      expect(await api(first, 'vhosts/shop')).toMatchObject({ name: 'shop' });
      expect(tagsOf(await api(first, 'users/boss'))).toEqual(['administrator']);
      expect(await api(first, 'users')).not.toContainEqual(expect.objectContaining({ name: 'guest' }));
      for (const host of [first, second]) await expectInstalled(host);
      expect((await operator.run(...create)).events.at(-1)).toMatchObject({ outcome: 'nothing-to-do' });
    });

    test('add-node refuses a machine with data or without its certificate, and changes nothing', async () => {
      const add = ['add-node', added.name, '--install', '--yes'];
      await put(added, '/var/lib/rabbitmq/mnesia/rabbit@old/messages', 'precious');
      await expectBlocked([...add, '--allow-data-loss'], 'never overwrites data');
      expect(await shell(added, 'cat /var/lib/rabbitmq/mnesia/*/messages && rm -r /var/lib/rabbitmq')).toBe('precious');
      await expectBlocked(
        [...add, '--ram'],
        `${added.name}.key is missing`,
        ...(hasRamNodes ? [] : ['has no RAM nodes']),
      );
      expect(await shell(added, 'ls /var/lib/apt/lists; grep -c rabbit /etc/passwd /etc/hosts -h; true')).toBe(
        '0\n0\n',
      );
    });

    test("add-node installs the members' version and adds replicas, killed in every state", async () => {
      const newer = (await patchedPackages(suite)).filter((file) => file.includes('patch1'));
      await publish({ ...lab(), hosts: [added] }, [...(await presentPackages(suite)), ...newer]);
      await giveCertificate(added);
      await shell(added, 'hostname other && echo 127.0.1.1 other >> /etc/hosts');
      for (const type of queueTypes) {
        await api(first, `queues/%2F/${type}`, 'PUT', { durable: true, arguments: { 'x-queue-type': type } });
      }
      const resume = ['add-node', 'resume', '--yes'];
      await killAt(['add-node', added.name, '--install', '--yes', ...(hasRamNodes ? ['--ram'] : [])], 'export');
      for (const state of ['gate', ...installStates, 'reset']) await killAt(resume, state, added);

      const paused = await runWithFault(operator, resume, { event: 'started' }, async () => {
        await api(added, 'queues/%2F/early', 'PUT', { durable: true });
        const message = { routing_key: 'early', payload: 'x', payload_encoding: 'string', properties: {} };
        await api(added, 'exchanges/%2F/amq.default/publish', 'POST', message);
      });
      expect(pausedIn(paused, 'reset').message).toContain('has received messages since its first start (1)');
      await api(added, 'queues/%2F/early', 'DELETE');
      for (const state of ['join', 'start-app', 'await-rejoin', 'grow', 'await-sync'])
        await killAt(resume, state, added);
      for (const state of ['verify', 'release']) await killAt(resume, state);
      expectDone(await operator.run(...resume));
      await expectInstalled(added);
      expect(await shell(added, 'apt-mark showhold')).toBe('rabbitmq-server\n');
      if (hasRamNodes) expect(await api(first, `nodes/${added.node}`)).toMatchObject({ type: 'ram' });
      // The API's list of members comes from statistics, which lag.
      for (const type of queueTypes) {
        const tool = type === 'quorum' ? 'rabbitmq-queues' : 'rabbitmq-streams';
        const { stdout, stderr } = await first.tool(tool, [`${type}_status`, type, '--formatter', 'json']);
        expect(stdout, stderr).toContain(added.node);
      }
      const cookie = (await shell(first, 'cat /var/lib/rabbitmq/.erlang.cookie')).trim();
      const secrets = [cookie, lab().password, defaultPassword, 'PRIVATE KEY'].join('\n');
      expect(await tryRun(['grep', '-rlFf', '-', join(operator.home, 'state')], { input: secrets })).toMatchObject({
        code: 1,
      });
    });

    /** Kills the run during the job of `install` or `start`, or at the beginning of any other state. */
    async function killAt(argv: readonly string[], state: string, host?: LabHost): Promise<void> {
      const event = state === 'install' || state === 'start' ? 'waiting' : 'state';
      const ran = await operator.start(argv, (now, child) => {
        if (isAt(now, { event, state, ...(host && { host }) })) child.kill('SIGKILL');
      }).ended;
      expect(ran.code, `${state}: ${toldBy(ran)}`).toBe(137);
    }

    async function expectBlocked(argv: readonly string[], ...messages: readonly string[]): Promise<void> {
      const ran = await operator.run(...argv);
      expect(ran.code, toldBy(ran)).toBe(69);
      for (const message of messages) expect(ran.stdout).toContain(message);
    }

    async function expectInstalled(host: LabHost): Promise<void> {
      const shared = 'dpkg-query -W rabbitmq-server erlang-base; cat /etc/tls/ca.pem /etc/rabbitmq/enabled_plugins';
      expect(await shell(host, shared)).toBe(await shell(first, shared));
      expect(await shell(host, 'cat /etc/rabbitmq/rabbitmq.conf')).toBe(settingsOf(host));
      expect(await shell(host, 'ls /etc/tls')).toBe(`ca.pem\n${host.name}.key\n${host.name}.pem\n`);
      expect(await shell(host, 'ss -ltn')).toContain(`${host.address}:5671`);
      expect(await shell(host, 'systemctl is-enabled rabbitmq-server; ls /var/lib/rabbitctl')).toBe('enabled\n');
      expect(await shell(host, "grep -c 'added by' /etc/hosts")).toBe(host === added ? '2\n' : '1\n');
      expect(await api(first, `nodes/${host.node}`)).toMatchObject({ running: true });
    }

    async function giveCertificate(host: LabHost): Promise<void> {
      await makeCertificate(operator.home, host.name, `DNS:${host.name}`);
      for (const name of [`${host.name}.pem`, `${host.name}.key`]) {
        await put(host, `/etc/tls/${name}`, readFileSync(join(operator.home, name), 'utf8'));
      }
    }
  });
}

withOwnLab({ suite: 'bookworm', hosts: 3, prefix: 'nipd', bare: true }, '--install with peer discovery', (lab) => {
  test('pauses at a wrong setting, and does not reset a node that joins at its first start', async ({
    onTestFinished,
  }) => {
    const [first, second] = lab().hosts as [LabHost, LabHost];
    const operator = new UpgradeOperator(lab());
    onTestFinished(() => operator.leave());
    await publish(lab(), await presentPackages('bookworm'));
    const settings = `cluster_formation.peer_discovery_backend = classic_config
cluster_formation.classic_config.nodes.1 = ${first.node}
cluster_formation.classic_config.nodes.2 = ${second.node}
cluster_formation.discovery_retry_limit = 1
`;
    await put(first, '/etc/rabbitmq/rabbitmq.conf', `${settings}no_such_key = 1\n`);
    const create = [
      'create-cluster',
      first.name,
      second.name,
      '--install',
      '--install-version',
      lab().version,
      '--yes',
    ];
    expect.soft(pausedIn(await operator.run(...create), 'start', first).hint).toContain('no_such_key');
    await put(first, '/etc/rabbitmq/rabbitmq.conf', settings);
    const resumed = await operator.run('create-cluster', 'resume', '--yes');
    expectDone(resumed);
    expect(resumed.events.filter((event) => isAt(event, { event: 'state', state: 'reset' }))).toEqual([]);
    expect(await shell(second, 'cat /etc/rabbitmq/rabbitmq.conf')).toBe(settings);
  });

  test('--ram does not reset a node that gets a queue just before its stop', async ({ onTestFinished }) => {
    const third = lab().hosts[2] as LabHost;
    const operator = new UpgradeOperator(lab());
    onTestFinished(() => operator.leave());
    const ask = asAdministrator(lab(), third);
    const holdStop =
      'case "$*" in *stop_app*) touch /tmp/stopping; until [ -e /tmp/declared ]; do sleep 1; done;; esac';
    const add = ['add-node', third.name, '--install', '--ram', '--yes'];
    const added = await runAndAct(operator, add, { event: 'state', state: 'start' }, async () => {
      await shell(third, `sed -i --follow-symlinks '1a ${holdStop}' /usr/lib/rabbitmq/bin/rabbitmqctl`);
      await until('stop_app', () => shell(third, 'ls /tmp/stopping'), { seconds: 300 });
      await until('a queue', () => ask('PUT', 'queues/%2F/early', { durable: true }).then(() => true));
      await shell(third, 'touch /tmp/declared');
    });
    expectDone(added);
    expect(added.stdout).toContain('is a disc node despite --ram');
    expect(await ask('GET', 'queues/%2F/early')).toMatchObject({ node: third.node });

    // The advice of that warning.
    await ask('DELETE', 'queues/%2F/early');
    await shell(third, 'echo cluster_formation.node_type = ram >>/etc/rabbitmq/rabbitmq.conf');
    await operator.awaitUnblocked('remove-node', 'plan', third.node);
    for (const step of [['remove-node'], ['start-node'], ['add-node', '--ram']])
      expect(await operator.run(...step, third.node, '--yes')).toMatchObject({ code: 0 });
    expect(await ask('GET', `nodes/${third.node}`)).toMatchObject({ type: 'ram', running: true });
  });
});

const defaultPassword = 'not-for-journals';

const settingsOf = ({ name, address }: LabHost): string => `default_user = tester
default_pass = ${defaultPassword}
listeners.ssl.1 = ${address}:5671
ssl_options.cacertfile = /etc/tls/ca.pem
ssl_options.certfile = /etc/tls/${name}.pem
ssl_options.keyfile = /etc/tls/${name}.key
log.dir = /srv/logs/${name}
`;

async function api({ address }: LabHost, path: string, method = 'GET', body?: object) {
  const authorization = `Basic ${btoa(`tester:${defaultPassword}`)}`;
  const headers = { authorization, 'content-type': 'application/json', connection: 'close' };
  const response = await fetch(`http://${address}:15672/api/${path}`, {
    method,
    headers,
    ...(body && { body: JSON.stringify(body) }),
  });
  const text = await response.text();
  expect(response.ok, text).toBe(true);
  return JSON.parse(text || '{}');
}

async function shell(host: LabHost, script: string, input = ''): Promise<string> {
  const { code, stdout, stderr } = await host.run(['sh', '-c', script], { input });
  expect(code, stderr).toBe(0);
  return stdout;
}

/** Only root can read the file: the user rabbitmq does not exist yet. */
const put = (host: LabHost, path: string, text: string) =>
  shell(host, `umask 022; mkdir -p "$(dirname ${path})"; umask 077; cat > ${path}`, text);
