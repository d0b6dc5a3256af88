import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { asAdministrator } from '../hosts/as-administrator.ts';
import { killColdBackup } from '../hosts/kills.ts';
import { outputOf, runningMembers } from '../hosts/states.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { printInLoginShells, quietLoginShells } from '../lab/printing-shell.ts';
import { withLab } from '../lab/with-lab.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { expectDone, runAndAct } from './run-with-fault.ts';
import { toldBy, UpgradeOperator } from './upgrade-operator.ts';
import { expectWhole } from './whole-cluster.ts';

/** Backs up a cluster's data one node at a time while it serves, and restores the data while it is stopped. */
withLab('trixie', 'a cold backup', (lab) => coldBackup(lab, false));
for (const [suite, release, prefix] of [
  ['bullseye', '3.8.9', 'cbu'],
  ['bookworm', '3.10.8', 'cbo'],
  ['3.13', '3.13.7', 'cth'],
  ['4.2', '4.2.5', 'ctw'],
  ['forky', '4.3.6', 'cfo'],
] as const) {
  withOwnLab({ suite, hosts: 3, prefix }, `a cold backup with secrets, RabbitMQ ${release}`, (lab) =>
    coldBackup(lab, true),
  );
}

function coldBackup(lab: () => Lab, withSecrets: boolean): void {
  let hosts: readonly LabHost[] = [];
  let operator: UpgradeOperator;
  let place = '';
  const queues = ['classic', 'quorum'];

  beforeAll(async () => {
    hosts = lab().hosts;
    await lab().reset();
    await lab().formCluster();
    operator = new UpgradeOperator(lab());
    place = mkdtempSync(join(tmpdir(), 'rabbitctl-cold-'));
    // Login shell output must not get into an archive.
    await printInLoginShells(hosts);
    for (const host of hosts) outputOf('a key', await host.run(['sh', '-c', makeKey]));
    for (const type of queues) {
      await ask('PUT', `queues/%2F/${type}`, { durable: true, arguments: { 'x-queue-type': type } });
      await ask('POST', 'exchanges/%2F/amq.default/publish', {
        ...{ routing_key: type, payload: 'kept', payload_encoding: 'string', properties: { delivery_mode: 2 } },
      });
    }
  });
  afterAll(async () => {
    operator?.leave();
    if (place !== '') rmSync(place, { recursive: true, force: true });
    await quietLoginShells(hosts);
    await lab().reset();
  });

  const ask = (method: string, path: string, body?: object) => {
    const [first] = hosts;
    if (first === undefined) throw new Error('a host is needed');
    return asAdministrator(lab(), first)(method, path, body);
  };

  test.runIf(!withSecrets).each(['stop', 'backup', 'start'] as const)(
    'abort after a kill in %s returns the node to service',
    async (state) => {
      const argv = ['backup', join(place, state), '--cold', '--allow-unavailable-queues', '--yes'];
      await operator.awaitUnblocked('backup', 'plan', ...argv.slice(1, -1));
      await runAndAct(operator, argv, { event: 'state', state }, async (child) => child.kill('SIGKILL'));
      const ran = await operator.run('backup', 'abort', '--yes');
      expect(ran.code, toldBy(ran)).toBe(76);
      await expectWhole(lab());
      expect((await operator.run('restore', 'plan', join(place, state), '--definitions')).code).toBe(65);
    },
  );

  test('resumes after a kill while starting the first node, and copies every node', async () => {
    const secrets = withSecrets ? ['--with-secrets'] : [];
    await killColdBackup(operator, join(place, 'cold'), secrets);
    await expectWhole(lab());
    const manifest = JSON.parse(readFileSync(join(place, 'cold', 'manifest.json'), 'utf8'));
    const leftOut = withSecrets ? [] : [key];
    expect(manifest).toMatchObject({
      withSecrets,
      nodes: hosts.map(({ node }) => ({ name: node, data: { sha256: expect.any(String) }, leftOut })),
    });
    for (const { node } of hosts) {
      const holds = (archive: string, file: string) =>
        execFileSync('tar', ['-tzf', join(place, 'cold', 'nodes', node, archive)], { encoding: 'utf8' }).includes(file);
      expect([holds('configuration.tar.gz', 'tls.key'), holds('data.tar.gz', '.erlang.cookie')]).toEqual([
        withSecrets,
        withSecrets,
      ]);
    }
  });

  test.runIf(withSecrets)('restores keys with their owner and mode', async () => {
    for (const host of hosts) outputOf('rm', await host.run(['rm', key]));
    expectDone(await operator.run('restore', join(place, 'cold'), '--configuration', '--yes'));
    for (const host of hosts) {
      const facts = await host.run([
        'sh',
        '-c',
        `stat -c '%U %a' ${key}; sha256sum ${key} /root/tls.key | cut -c1-64 | uniq | wc -l`,
      ]);
      expect(facts.stdout).toBe('rabbitmq 600\n1\n');
    }
  });

  test('restore refuses running nodes, resumes after a kill, and discards newer data', async () => {
    await ask('DELETE', 'queues/%2F/quorum');
    await ask('PUT', 'queues/%2F/later', { durable: true });
    const argv = ['restore', join(place, 'cold'), '--data', '--yes'];
    expect((await operator.run(...argv)).code).toBe(69);
    // Its record describes the queues that the restore discards.
    expectDone(await operator.run('stop-cluster', '--yes'));
    for (const host of hosts) outputOf('truncate', await host.run(['truncate', '-s0', logOf(host)]));
    await runAndAct(operator, argv, { event: 'node-done' }, async (child) => child.kill('SIGKILL'));
    const { code, events } = await operator.run(...argv);
    expect({ code, last: events.at(-1) }).toMatchObject({ code: 0, last: { event: 'ended', outcome: 'done' } });
    // The restored data contains the lock of the backup run. start-cluster removes it.
    const started = await operator.run('start-cluster', '--yes');
    expectDone(started);
    const copiedAt = (node: string) => statSync(join(place, 'cold', 'nodes', node, 'data.tar.gz')).mtimeMs;
    expect(started.events.flatMap((event) => (event.event === 'node-done' ? [event.node] : []))).toEqual(
      hosts.map(({ node }) => node).toSorted((one, other) => copiedAt(other) - copiedAt(one)),
    );
    expect(started.events.filter(({ event }) => event === 'warning')).toEqual([]);
    for (const host of hosts)
      expect(outputOf('cat', await host.run(['cat', logOf(host)]))).not.toMatch(/State machine .* terminating/);
    expect(await ask('GET', 'global-parameters')).not.toContainEqual(
      expect.objectContaining({ name: expect.stringMatching(/^rabbitctl_/) }),
    );
    for (const host of hosts) expect(await runningMembers(host)).toEqual(hosts.map(({ node }) => node));
    const got = { count: 1, ackmode: 'ack_requeue_true', encoding: 'auto' };
    for (const type of queues)
      expect(await ask('POST', `queues/%2F/${type}/get`, got)).toMatchObject([{ payload: 'kept' }]);
    await expect(ask('GET', 'queues/%2F/later')).rejects.toThrow('404');
  });
}

const logOf = ({ node }: LabHost) => `/var/log/rabbitmq/${node}.log`;
const key = '/etc/rabbitmq/tls.key';
const makeKey = `openssl genpkey -algorithm ed25519 -out ${key} && chown rabbitmq ${key} && chmod 600 ${key} && cp ${key} /root/tls.key`;
