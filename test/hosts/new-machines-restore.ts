import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { Sessions } from '../traffic/sessions.ts';
import { lineWithWords } from './advice/advised-line.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';

interface Scenario {
  readonly size: number;
  /** The lab is new and ends with these tests, which add a restart. */
  readonly isSweep?: boolean;
  /** Adds a killed backup, a small disk, brokers in use, and a broker with another name. */
  readonly withFaults?: boolean;
  readonly withSecrets?: boolean;
  /** Each of three nodes keeps parts of its data elsewhere, in its own way. */
  readonly withMovedParts?: boolean;
}

const types = ['classic', 'quorum', 'stream'];
const bodies = Array.from({ length: 1000 }, (_, index) => String(index));
const key = '/etc/rabbitmq/tls/server.key';
const certificate = '/etc/ssl/broker.pem';
const cookie = '/var/lib/rabbitmq/.erlang.cookie';

/** Takes a cold backup, makes the machines like new installations, and types what rabbitctl prints. */
export function restoreOntoNewMachines(
  lab: () => Lab,
  { size, isSweep = false, withFaults = false, withSecrets = false, withMovedParts = false }: Scenario,
): void {
  let hosts: readonly LabHost[] = [];
  let first: LabHost;
  let last: LabHost;
  let operator: Operator;
  let restoreLine = '';

  const shell = async (host: LabHost, script: string) => outputOf(script, await host.run(['sh', '-ec', script]));
  const onAll = (script: string) => Promise.all(hosts.map((host) => shell(host, script)));
  const sessions = ({ address }: LabHost) =>
    new Sessions({ addresses: [address], username: lab().username, password: lab().password });
  const directory = () => join(operator.home, 'backup');

  async function type(line: string | undefined, code = 0): Promise<string> {
    expect(line).toMatch(/^rabbitctl /);
    const ended = await operator.shell(`${line?.replace('rabbitctl', '"$@"')} --yes 2>&1`, 900);
    expect(ended.code, `${line}\n${ended.stdout}`).toBe(code);
    return ended.stdout;
  }

  beforeAll(async () => {
    hosts = lab().hosts.slice(-size);
    [first, last] = [hosts[0] as LabHost, hosts.at(-1) as LabHost];
    operator = new Operator(lab(), { hosts });
    await onAll('cp -aT /etc/rabbitmq /root/original-settings');
    if (!isSweep) await Promise.all(hosts.map((host) => host.reset()));
    for (const host of hosts.slice(1)) {
      for (const step of [['stop_app'], ['join_cluster', first.node], ['start_app']])
        outputOf(step.join(' '), await host.ctl(...step));
      await host.awaitBroker();
    }
    // After the joins, because their reset empties the data directory, links included.
    for (const [index, host] of withMovedParts ? hosts.entries() : []) {
      await host.stopBroker();
      await shell(
        host,
        `${makeDisk}\ncd /var/lib/rabbitmq/mnesia/${host.node}; install -d -o rabbitmq -g rabbitmq stream\n${movedParts[index]}`,
      );
      await host.startBroker();
    }
    await onAll(`${makeKeys}\n${placeKey}\n${placeCertificate}`);
    await sessions(first).once(async (connection) => {
      const channel = await connection.createConfirmChannel();
      for (const queue of types) {
        await channel.assertQueue(queue, { arguments: { 'x-queue-type': queue } });
        for (const body of bodies) channel.sendToQueue(queue, Buffer.from(body), { persistent: true });
        await channel.waitForConfirms();
      }
    });
  });

  afterAll(async () => {
    operator?.leave();
    if (isSweep) return;
    await onAll(
      `rm -rf /etc/rabbitmq ${certificate} /var/lib/rabbitmq/rabbitctl-*; mv /root/original-settings /etc/rabbitmq`,
    );
    await Promise.all(hosts.map((host) => host.reset()));
  });

  /** Reads without acknowledging, so the messages stay. */
  async function expectConfirmedMessages(): Promise<void> {
    for (const queue of types) {
      const read = () =>
        sessions(last).once(async (connection) => {
          const channel = (await connection.createChannel()).on('error', () => {});
          const seen: string[] = [];
          await channel.prefetch(2 * bodies.length);
          const options = queue === 'stream' ? { arguments: { 'x-stream-offset': 'first' } } : {};
          await channel.consume(queue, (message) => seen.push(String(message?.content)), options);
          await expect.poll(() => seen.toSorted(), { timeout: 20_000 }).toEqual(bodies.toSorted());
        });
      await until(`the messages of ${queue}`, () => read().then(() => true), { seconds: 90, every: 1000 });
    }
  }

  async function killInDownload(argv: readonly string[]): Promise<string> {
    const child = operator.start(...argv, '--yes');
    let text = '';
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk) => {
        text += chunk;
        if (/downloaded \d+ of \d\d+ MB/.test(text)) child.kill('SIGKILL');
      });
    }
    await new Promise((resolve) => child.once('close', resolve));
    expect(child.signalCode, text).toBe('SIGKILL');
    return text;
  }

  test('the backup shows its progress, and says at its end what it lacks', async () => {
    // The commands name one node, so the others must be found.
    const argv = [
      '-n',
      first.node,
      'backup',
      directory(),
      '--cold',
      '--allow-unavailable-queues',
      '--allow-low-capacity',
      ...(withSecrets ? ['--with-secrets'] : []),
    ];
    await until('the plan to find no blocker', () => type(`rabbitctl ${argv.toSpliced(3, 0, 'plan').join(' ')}`), {
      seconds: 120,
      every: 1000,
    });
    let text: string;
    if (withFaults) {
      await shell(first, `head -c 60M /dev/urandom > /var/lib/rabbitmq/mnesia/${first.node}/ballast`);
      // The estimate counts the data of a machine's other nodes, which is not copied.
      await shell(last, 'truncate -s 8T /var/lib/rabbitmq/mnesia/other@host');
      text = await killInDownload(argv);
      const broker = await shell(
        first,
        'systemctl is-active rabbitmq-server; systemctl show -p MainPID rabbitmq-server',
      );
      text += await type(`rabbitctl -n ${first.node} backup resume`);
      expect(broker).toContain(await shell(first, 'systemctl show -p MainPID rabbitmq-server'));
      expect(text).toContain('the node stays down during the download, because a local copy needs');
    } else text = await type(`rabbitctl ${argv.join(' ')}`);
    expect(text).toMatch(/copied \d+ of \d+ MB.*downloaded \d+ of \d+ MB/s);
    const [, end = ''] = text.split('Not in this backup:');
    expect([certificate, key, 'Erlang cookie'].map((part) => end.includes(part))).toEqual([
      true,
      !withSecrets,
      !withSecrets,
    ]);
    expect((await onAll('ls /var/lib/rabbitmq/mnesia')).join()).not.toContain('rabbitctl-copy');
    restoreLine = lineWithWords(end, 'restore --configuration --data') ?? '';
  });

  test.runIf(withFaults)('the restore stops no broker that is in use', async () => {
    expect(await type(restoreLine, 69)).toContain(`${first.node} is running and has queues`);
    await onAll('systemctl is-active rabbitmq-server');
  });

  test('the printed commands bring back every confirmed message', async () => {
    expect(restoreLine).not.toBe('');
    const oldCookie = await shell(first, `cat ${cookie}`);
    await Promise.all(hosts.map((host) => host.killBroker()));
    await onAll(
      `find /etc/rabbitmq /var/lib/rabbitmq/mnesia -mindepth 1 -delete
rm -rf ${cookie} ${certificate} /var/lib/rabbitmq/rabbitctl-* /var/lib/rabbitctl/brokers`,
    );
    if (withMovedParts) await onAll('ls /srv/disk/*.wal || ls /srv/disk/stream/*/*.segment');
    if (withMovedParts) await onAll('rm -rf /srv/disk /var/lib/rabbitmq/raft');
    if (withFaults) await shell(last, 'echo NODENAME=fresh > /etc/rabbitmq/rabbitmq-env.conf');
    // Debian's package starts its broker, which generates a cookie. An RPM does not.
    const start = 'systemctl reset-failed; systemctl start rabbitmq-server';
    await Promise.all(hosts.slice(1).map((host) => shell(host, start)));

    const refusal = await type(restoreLine, 69);
    expect(refusal.match(/(?<=^ +)\/\S+$/gm)).toEqual(withSecrets ? [certificate] : [key, certificate]);
    await onAll(withSecrets ? placeCertificate : `${placeKey}\n${placeCertificate}`);
    if (withMovedParts) {
      const advice = /install -d\s+-o[^\n]*(\n +\/srv[^\n]*)?/.exec(await type(restoreLine, 69))?.[0] ?? 'false';
      await shell(first, advice.replace(/\s+/g, ' '));
      await shell(hosts[1] as LabHost, makeDisk);
    }
    const restored = await type(restoreLine);
    const cookies = [...new Set(await onAll(`cat ${cookie}`))];
    expect(cookies).toEqual([withSecrets ? oldCookie : expect.stringMatching(/^\w{64}$/)]);
    expect(restored).not.toContain(cookies[0]);
    if (withFaults) expect(await type(restoreLine)).toContain('Nothing to do');
    expect(await type(lineWithWords(restored, 'start-cluster'))).toContain(`${size} nodes running`);
    await expectConfirmedMessages();
    await onAll(`openssl s_client -connect 127.0.0.1:5671 -CAfile ${certificate} -verify_return_error </dev/null`);
  });

  test.runIf(isSweep)('the messages survive a restart, in which a lost file is restored over SSH alone', async () => {
    await type('rabbitctl stop-cluster');
    await shell(first, `rm /etc/rabbitmq/enabled_plugins; echo >> ${cookie}`);
    const restored = await type(`rabbitctl restore ${directory()} --configuration`);
    expect(await type(lineWithWords(restored, 'start-cluster'))).not.toContain('cookie files differ');
    await first.awaitBroker();
    await expectConfirmedMessages();
  });

  test.runIf(withMovedParts)(
    'a restore respects a lock and the patch release, and then replaces the moved parts',
    async () => {
      const manifest = JSON.parse(readFileSync(join(directory(), 'manifest.json'), 'utf8'));
      expect(manifest.nodes.map(({ replicas }: { replicas: number }) => replicas)).toEqual([2, 2, 2]);
      await sessions(first).once(async (connection) => {
        const channel = await connection.createConfirmChannel();
        for (const queue of types) channel.sendToQueue(queue, Buffer.from('after the backup'), { persistent: true });
        await channel.waitForConfirms();
      });
      await type('rabbitctl stop-cluster');
      await shell(last, `${makeDisk}\ncd /var/lib/rabbitmq/mnesia/${last.node}\n${movedParts[2]}`);
      const line = `rabbitctl restore ${directory()} --data`;
      const owner = { user: 'ann', host: 'desk', pid: 1 };
      const lock = { run: 'other', kind: 'upgrade-all-at-once', members: [last.node], owner, heartbeat: new Date() };
      await shell(last, `mkdir -p ${locks}; printf 'other\\n%s\\n' '${JSON.stringify(lock)}' > ${locks}/${last.node}`);
      expect(await type(line, 75)).toContain('ann on desk');
      await shell(last, `rm ${locks}/${last.node}`);
      manifest.nodes[0].rabbitmq = manifest.nodes[0].rabbitmq.replace(/\d+$/, '99');
      writeFileSync(join(directory(), 'manifest.json'), JSON.stringify(manifest));
      expect(await type(line, 69)).toMatch(/unable\s+to\s+read/);
      const restored = await type(`${line} --allow-version-skew`);
      expect(restored).toContain('/srv/disk/quorum/rabbitctl-');
      await type(lineWithWords(restored, 'start-cluster'));
      await expectConfirmedMessages();
      await shell(last, `cd /var/lib/rabbitmq/mnesia/${last.node}; test -L quorum; test -L stream`);
    },
  );
}

const locks = '/var/lib/rabbitctl/locks';
const makeDisk = 'install -d -o rabbitmq -g rabbitmq /srv/disk';
/** The first two leave stale files in the usual places. */
const movedParts = [
  "printf '%s\\n' QUORUM_DIR=/srv/disk/quorum STREAM_DIR=/srv/disk/stream >> /etc/rabbitmq/rabbitmq-env.conf",
  `echo 'raft.data_dir = /var/lib/rabbitmq/raft' >> /etc/rabbitmq/rabbitmq.conf
echo '[{ra, [{wal_data_dir, "/srv/disk"}]}].' > /etc/rabbitmq/advanced.config`,
  'for part in quorum stream; do mv $part /srv/disk/; chown rabbitmq /srv/disk/$part; ln -s /srv/disk/$part .; done',
];

const makeKeys = `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=broker -keyout /root/broker.key -out /root/broker.pem
touch /etc/rabbitmq/rabbitmq-env.conf
mkdir -p /etc/rabbitmq/conf.d
cat > /etc/rabbitmq/conf.d/50-tls.conf <<END
listeners.ssl.default = 5671
ssl_options.certfile = ${certificate}
ssl_options.keyfile = ${key}
# ssl_options.cacertfile = /etc/ssl/unused.pem
END`;
const placeKey = `install -D -o rabbitmq -m 400 /root/broker.key ${key}`;
const placeCertificate = `install -m 644 /root/broker.pem ${certificate}`;
