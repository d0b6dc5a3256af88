import { once } from 'node:events';
import { connect } from 'node:net';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf } from './states.ts';

/** A lease makes the broker's open() wait, for at most 45 s a file. So the import takes minutes, and no CPU time. */
const startAndHold = `mkdir -p /run/boot-definitions
for n in 1 2 3 4 5 6 7 8; do echo '{}' > /run/boot-definitions/$n.json; done
echo 'load_definitions = /run/boot-definitions' >> /etc/rabbitmq/rabbitmq.conf
cat > /run/hold-import.pl <<'END'
$SIG{IO} = "IGNORE";
for my $name (glob "/run/boot-definitions/*") { open my $file, "<", $name; fcntl $file, 1024, 1 or die; push @held, $file }
open my $done, ">", "/run/import-is-held";
sleep 1 while 1;
END
systemd-run --collect --unit hold-import perl /run/hold-import.pl
timeout 60 sh -c 'until [ -e /run/import-is-held ]; do sleep 0.2; done'
systemctl start --no-block rabbitmq-server`;

const sh = async (host: LabHost, script: string) => outputOf(script, await host.run(['sh', '-ec', script]));
const endImport = (host: LabHost) => host.run(['sh', '-c', 'systemctl stop hold-import; rm -f /run/import-is-held']);
const awaitHttp = (host: LabHost) => until(`HTTP on ${host.name}`, () => accepts(host, 15672));

/** 3.8.9 opens the files in Erlang's file server, so a lease would stop its HTTP API too. It gets many queues instead. */
const startWithQueues = `queues=$(seq -s, -f '{"name":"q%g","vhost":"/","durable":true,"auto_delete":false,"arguments":{}}' 5000)
echo '{"queues":['"$queues"']}' > /run/boot-queues.json
echo 'load_definitions = /run/boot-queues.json' >> /etc/rabbitmq/rabbitmq.conf
systemctl start --no-block rabbitmq-server`;

async function bootUntilImport(host: LabHost, suite: string): Promise<void> {
  await host.stopBroker();
  await sh(host, suite === 'bullseye' ? startWithQueues : startAndHold);
  await awaitHttp(host);
}

const acceptsAmqp = (host: LabHost) => accepts(host, 5672);

async function accepts({ address }: LabHost, port: number): Promise<boolean> {
  const socket = connect(port, address);
  const isOpen = await once(socket, 'connect').then(Boolean, () => false);
  socket.destroy();
  return isOpen;
}

for (const suite of ['bullseye', 'bookworm', '3.12', '3.13', 'trixie', '4.1', '4.2', 'forky'])
  withLab(suite, 'a single node that still boots', (lab) => {
    let host: LabHost;
    let operator: Operator;
    const overHttp = (line: string) => operator.run('-n', host.node, '--api-only', ...line.split(' '));

    beforeAll(async () => {
      host = lab().host(`${lab().prefix}1`);
      await ensureAlone(host);
      operator = new Operator(lab(), { hosts: [host] });
    });
    afterAll(async () => {
      operator.leave();
      await endImport(host);
      await host.reset();
    });

    test('is not called running, and the commands that wait end once AMQP is open', async () => {
      await bootUntilImport(host, suite);
      const waits = ['await_startup', 'check_running --retry 5m', 'await_online_nodes 1'].map(async (line) => ({
        ...{ line, ...(await overHttp(line)) },
        isOpen: await acceptsAmqp(host),
      }));
      const theirs = await host.tool('rabbitmq-diagnostics', ['-n', host.node, 'check_running']);
      expect(theirs.stderr).toContain('has not fully booted yet');
      expect(await overHttp('check_running')).toMatchObject({
        code: theirs.code,
        stderr: expect.stringContaining('has not fully booted yet'),
      });
      expect(JSON.parse((await overHttp('is_running --formatter json')).stdout)).toMatchObject({ result: false });
      expect(await overHttp('await_startup --timeout 3')).toMatchObject({ code: 75 });
      expect(await overHttp('health')).toMatchObject({
        code: 2,
        stdout: expect.stringMatching(/0 of 1 node.*has not finished booting/s),
      });
      expect(await acceptsAmqp(host)).toBe(false);
      await endImport(host);
      for (const ended of await Promise.all(waits)) expect(ended).toMatchObject({ code: 0, isOpen: true });
    });

    test('is called running without an AMQP listener, once it has booted', async () => {
      await host.stopBroker();
      await sh(host, "echo 'listeners.tcp = none' >> /etc/rabbitmq/rabbitmq.conf");
      await host.startBroker();
      expect(await operator.run('-n', host.node, 'check_running', '--retry', '1m')).toMatchObject({ code: 0 });
    });
  });

for (const suite of ['trixie', '4.2'])
  withLab(suite, 'a member that still boots', (lab) => {
    test('is not counted as running, and a rolling restart waits for it', async ({ onTestFinished }) => {
      const { hosts } = lab();
      const [first, last] = [hosts[0], hosts.at(-1)] as [LabHost, LabHost];
      const operator = new Operator(lab(), { hosts });
      onTestFinished(async () => {
        operator.leave();
        await endImport(last);
        await lab().reset();
      });
      await ensureAlone(...hosts);
      await lab().formCluster();
      const run = (line: string) => operator.run('-n', first.node, ...line.split(' '));
      await last.run(['tee', '/run/start-and-hold'], { input: startAndHold });
      const restart = operator.runAs(
        { deadline: 600 },
        ...['-n', first.node, 'rolling-restart', '--yes', '--nodes', last.node],
        ...['--start-command', 'sudo sh -e /run/start-and-hold', '--version-command', `echo ${lab().version}`],
        ...['--stop-command', 'sudo systemctl stop rabbitmq-server'],
      );
      const ended = restart.then(async (finished) => ({ ...finished, isOpen: await acceptsAmqp(last) }));
      const isImporting = async () =>
        (await last.run(['test', '-e', '/run/import-is-held'])).code === 0 && accepts(last, 15672);
      expect(await Promise.race([until('the import', isImporting, { seconds: 300 }), restart])).toBe(true);
      const awaitAll = `--api-only await_online_nodes ${hosts.length}`;
      expect(await run(`${awaitAll} --timeout 15`)).toMatchObject({ code: 70 });
      const counted = new RegExp(`${hosts.length - 1} of ${hosts.length} nodes.*has not finished booting`, 's');
      expect((await run('--api-only health')).stdout).toMatch(counted);
      expect((await run('rolling-restart status')).stdout).toContain('await-boot');
      await endImport(last);
      expect(await ended).toMatchObject({ code: 0, isOpen: true });
      expect(await run(awaitAll)).toMatchObject({ code: 0 });
    });
  });
