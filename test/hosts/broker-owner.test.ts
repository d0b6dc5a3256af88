import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { withBrokerPaths } from '../../src/machines/broker/broker-scripts.ts';
import { run } from '../lab/child-process.ts';
import { OwnBroker } from '../lab/own-broker.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';

// The host's packaged broker keeps running beside these, so a path of Debian's layout would lead to the wrong node.
withLab('trixie', 'brokers of users without root', (lab) => {
  let [one, two] = [] as unknown as [OwnBroker, OwnBroker];
  let operator: Operator;

  const operatorOf = (...brokers: readonly OwnBroker[]) => {
    const entries = brokers.map(
      ({ node, url, user }) => `[clusters.own.node."${node}"]\napi = { url = "${url}" }\nssh = { user = "${user}" }\n`,
    );
    return new Operator(`default = "own"
[clusters.own]
nodes = ${JSON.stringify(brokers.map(({ node }) => node))}
api = { username = "guest", password = "guest" }
ssh = { host = "${one.host.address}", config_file = "${lab().sshConfigFile}" }
${entries.join('')}`);
  };
  const succeed = async (...argv: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await operator.runAs({ deadline: 600 }, ...argv);
    expect(code, `${argv.join(' ')}\n${stdout}${stderr}`).toBe(0);
    return stdout + stderr;
  };
  const awaitApi = ({ node, url }: OwnBroker) =>
    until(`${node} to answer`, async () => (await fetch(url)).ok, { seconds: 180 });
  const awaitPlan = (...argv: readonly string[]) =>
    until(`${argv.join(' ')} to pass`, async () => Boolean(await succeed(...argv)), { seconds: 90, every: 2000 });
  const backup = (name: string) => join(operator.home, name);

  beforeAll(async () => {
    const [host] = lab().hosts;
    if (!host) throw new Error('a host is needed');
    [one, two] = [new OwnBroker(host, 'nosudo', 10), new OwnBroker(host, 'pwsudo', 11)];
    operator = operatorOf(one, ...(runsTier('all') ? [two] : []));
    await one.install();
    await awaitApi(one);
  });
  afterAll(async () => {
    operator?.leave();
    await Promise.all([one.remove(), two.remove()]);
  });

  test('doctor, backup, stop-node and start-node work with the files of the archive', async () => {
    const diagnosis = await succeed('doctor', one.node);
    expect(diagnosis).toContain('root: not needed: nosudo owns the broker');
    expect(diagnosis).toMatch(/package: RabbitMQ [\d.]+ in \/home\/nosudo\/rabbitmq\n/);
    expect(diagnosis).toContain('cookie: present, owner nosudo, mode 400');

    await succeed('-n', one.node, 'backup', backup('settings'));
    const { nodes } = JSON.parse(readFileSync(join(backup('settings'), 'manifest.json'), 'utf8'));
    const names = ['enabled_plugins', 'rabbitmq-env.conf', 'rabbitmq.conf'];
    expect(nodes[0].files).toMatchObject(names.map((name) => ({ path: `${one.home}/rabbitmq/etc/rabbitmq/${name}` })));

    await succeed('stop-node', one.node, '--yes');
    expect(await one.pid()).toBe('');
    await succeed('start-node', one.node);
    expect(await one.pid()).toMatch(/^\d+$/);
  });

  test("a user's process that looks like the service's node does not decide where root writes", async () => {
    const variables = `RABBITMQ_NODENAME=${one.host.node} HOME=${one.home} ERL_LIBS=${one.home}/rabbitmq/plugins`;
    const pid = await one.shell(`cp /bin/sh beam.copy; mkfifo -m 600 idle
${variables} ./beam.copy -c 'read line <idle' -s rabbit boot >/dev/null 2>&1 & echo $!`);
    onTestFinished(async () => void (await one.shell(`kill ${pid}; rm beam.copy idle`)));
    const script = `${withBrokerPaths(one.host.node)}echo "$keeper $cookie_file"`;
    expect((await one.host.run(['sh', '-c', script])).stdout).toBe('rabbitmq /var/lib/rabbitmq/.erlang.cookie\n');
  });

  test("refuses another user's broker and a trial boot, and names what works", async () => {
    const stranger = new Operator(lab(), { hosts: [one.host], ssh: { user: 'nosudo' } });
    onTestFinished(() => stranger.leave());
    const refused = await stranger.run('stop-node', one.host.node, '--yes');
    expect(refused).toMatchObject({ code: 77, stderr: expect.stringContaining('the user who runs the broker') });
    const trial = await operator.run('-n', one.node, 'check-config');
    expect(trial).toMatchObject({ code: 77, stderr: expect.stringContaining(`restart-node ${one.node}`) });
  });

  describe.runIf(runsTier('all'))('in a cluster', () => {
    const members = async () => {
      const { code, stdout, stderr } = await operator.run('-n', one.node, 'cluster_status', '--json');
      expect(code, stderr).toBe(0);
      return JSON.parse(stdout).running_nodes;
    };
    const vhosts = () => succeed('list_vhosts', '-q');

    test('create-cluster copies the cookie between two homes', async () => {
      await two.install('MNESIA_BASE=$HOME/data');
      await awaitApi(two);
      await succeed('create-cluster', one.node, two.node, '--sync-cookie', '--yes');
      expect((await members()).toSorted()).toEqual([one.node, two.node]);
      await succeed('doctor');
    });

    test('rolling-restart restarts both brokers', async () => {
      const before = [await one.pid(), await two.pid()];
      const argv = ['--allow-unavailable-queues', '--allow-low-capacity'];
      await awaitPlan('rolling-restart', 'plan', ...argv);
      await succeed('rolling-restart', '--yes', ...argv);
      for (const pid of [await one.pid(), await two.pid()]) {
        expect(pid).toMatch(/^\d+$/);
        expect(before).not.toContain(pid);
      }
    });

    test('a cold backup restores settings and data', async () => {
      await succeed('add_vhost', 'before');
      await succeed('backup', backup('cold'), '--cold', '--yes', '--allow-unavailable-queues', '--allow-low-capacity');
      const listed = await run(['tar', '-tzf', join(backup('cold'), 'nodes', two.node, 'data.tar.gz')]);
      expect(listed).toContain(`mnesia/${two.node}/`);
      expect(listed).not.toContain('cookie');

      await one.shell('echo "# changed" >>rabbitmq/etc/rabbitmq/rabbitmq.conf');
      await succeed('restore', backup('cold'), '--configuration', '--yes');
      expect(await one.shell('cat rabbitmq/etc/rabbitmq/rabbitmq.conf')).not.toContain('changed');

      await succeed('add_vhost', 'after');
      await succeed('stop-cluster', '--yes');
      expect([await one.pid(), await two.pid()]).toEqual(['', '']);
      await two.shell('rm -r data');
      await succeed('restore', backup('cold'), '--data', '--yes');
      await succeed('start-cluster', '--yes');
      expect(await vhosts()).toContain('before');
      expect(await vhosts()).not.toContain('after');
    });

    test('drain-node, remove-node and add-node', async () => {
      await awaitPlan('drain-node', 'plan', two.node, '--allow-low-capacity');
      await succeed('drain-node', two.node, '--yes', '--allow-low-capacity');
      await succeed('-n', two.node, 'revive');
      await succeed('-n', one.node, 'remove-node', two.node, '--yes');
      expect([await members(), await two.pid()]).toEqual([[one.node], '']);
      await succeed('start-node', two.node);
      await succeed('-n', one.node, 'add-node', two.node, '--yes');
      expect((await members()).toSorted()).toEqual([one.node, two.node]);
    });
  });

  test.runIf(runsTier('all'))("the user rabbitmq inspects a service's broker, but cannot stop it", async () => {
    const exec = ['sudo', '-u', 'rabbitmq', '-H', '--'];
    const owner = new Operator(lab(), { hosts: [one.host], ssh: { exec } });
    onTestFinished(() => owner.leave());
    expect(await owner.run('doctor')).toMatchObject({ code: 0, stdout: expect.stringContaining('rabbitmq owns') });
    expect(await owner.run('backup', join(owner.home, 'backup'))).toMatchObject({ code: 0 });
    const { code, stderr } = await owner.run('stop-node', one.host.node, '--yes');
    expect(stderr).toMatch(/only root can stop and start rabbitmq-server\.service.*--stop-command/s);
    expect(code).toBe(69);
  });
});
