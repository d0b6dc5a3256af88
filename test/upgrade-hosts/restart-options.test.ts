// The story of docs/restarts.md, on the layout of RabbitMQ's own packages. Each test builds on the one before.
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { RunEvent } from '../../src/runs/records/event.ts';
import { asAdministrator } from '../hosts/as-administrator.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { patchedPackages, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { installedOn, startsOn } from './cluster-of-lab.ts';
import { gapLimit, withTraffic } from './traffic-through.ts';
import { hurryTrials, shellOn } from './trial-node.ts';
import { type Ran, type Running, toldBy, UpgradeOperator } from './upgrade-operator.ts';

const secret = 'Zebra-4711-xylophone';
const target = '/etc/rabbitmq/conf.d/50-limits.conf';
/** A busy test machine needs more than the default limits. */
const patient = ['--state-timeout', 'gate=600,verify-drain=600,prove-down=600,put-settings=600,release=600'];
/** An alarm blocks all publishers from the node's boot, through the 30 s of `watch-alarms`, until its stop. */
const alarmGapLimit = 120_000;
const good = `consumer_timeout = 3600000\nheartbeat = 45\ndefault_pass = ${secret}\n`;

withOwnLab({ suite: '3.13', hosts: 3, prefix: 'ra' }, 'rolling-restart with work on the machines', (lab) => {
  let operator: UpgradeOperator;
  const restart = (...argv: readonly string[]) => operator.run('rolling-restart', ...argv);
  const onAll = (line: string) => Promise.all(lab().hosts.map((host) => shellOn(host, line)));
  const hostOf = (node: string | undefined) => lab().hosts.find((host) => host.node === node) as LabHost;
  const fileWith = (content: string) => {
    const file = join(operator.home, '50-limits.conf');
    writeFileSync(file, content);
    return file;
  };
  const put = (content: string, ...argv: readonly string[]) => restart('--put', fileWith(content), ...argv);
  const expectNoSecret = async ({ stdout, stderr }: Ran) => {
    const state = join(operator.home, 'state');
    const files = readdirSync(state, { recursive: true, encoding: 'utf8' }).map((name) => join(state, name));
    const stored = files.filter((file) => statSync(file).isFile()).map((file) => readFileSync(file, 'utf8'));
    const on = lab().hosts.filter((host) => host.isOn());
    const parameters = await asAdministrator(lab(), on[0] as LabHost)('GET', 'global-parameters');
    const logs = await Promise.all(on.map((host) => shellOn(host, 'journalctl --no-pager -o cat')));
    expect([stdout, stderr, ...stored, JSON.stringify(parameters), ...logs].join()).not.toContain(secret);
  };

  beforeAll(async () => {
    operator = new UpgradeOperator(lab());
    await Promise.all([lab().formCluster(), hurryTrials(lab().hosts)]);
  });
  afterAll(() => operator?.leave());

  test('gives each machine a patch, a file and a reboot, and resumes after a kill while one is down', async () => {
    const newer = (await patchedPackages(lab().suite)).filter((file) => file.includes('patch1'));
    await publish(lab(), [...(await presentPackages(lab().suite)), ...newer]);
    await onAll(offerTool);
    const first = lab().hosts[0] as LabHost;
    await shellOn(first, 'apt-mark hold erlang-base');
    const last = lab().hosts[2] as LabHost;
    await shellOn(last, 'mkdir -p /etc/rabbitmq/conf.d; echo "heartbeat = 20" >/etc/rabbitmq/conf.d/9-late.conf');
    const [boots, packages] = [await onAll(bootId), await Promise.all(lab().hosts.map(installedOn))];
    const hook = JSON.stringify(['sh', '-c', 'echo "$NODE" >>/root/hooked; apt-get -y upgrade']);
    await withTraffic(lab(), false, async () => {
      await operator.awaitUnblocked('rolling-restart', 'plan', '--reboot');
      let run!: Running;
      const down = await new Promise<LabHost>((resolve, reject) => {
        run = operator.start(
          ['rolling-restart', '--hook-stopped', hook, '--put', fileWith(good), '--reboot', '--yes', ...patient],
          (event) => {
            if (event.event === 'state' && event.state === 'reboot') resolve(hostOf(event.node));
          },
        );
        void run.ended.then((ran) => reject(new Error(toldBy(ran))));
      });
      await down.awaitShutdown();
      run.child.kill('SIGKILL');
      const killed = await run.ended;
      expect(verdictsOf(killed, 'trial')).toMatchObject(Array(3).fill({ level: 'ok' }));
      expect(verdictsOf(killed, 'settings')).toMatchObject([
        { node: last.node, message: expect.stringMatching(/9-late/) },
      ]);
      await expectNoSecret(killed);
      const status = JSON.parse((await restart('status')).stdout);
      expect(status).toMatchObject({ state: 'reboot', node: down.node, standing: 'silent' });

      const boot = new Map<LabHost, Promise<void>>();
      const resumed = await operator.start(['rolling-restart', 'resume', '--yes'], (event) => {
        if (event.event !== 'waiting' || event.state !== 'reboot') return;
        const host = hostOf(event.node);
        if (!boot.has(host)) boot.set(host, powerOnOnceOff(host));
      }).ended;
      expect(resumed.code, toldBy(resumed)).toBe(0);
      await Promise.all(boot.values());
    });
    expect((await onAll(bootId)).filter((id) => boots.includes(id))).toEqual([]);
    expect(await onAll('cat /root/hooked')).toEqual(lab().hosts.map(({ node }) => node));
    expect(await onAll("dpkg-query -W -f '${Version}' lab-tool")).toEqual(['2', '2', '2']);
    expect(await Promise.all(lab().hosts.map(installedOn))).toEqual(packages);
    expect(await onAll('apt-mark showhold')).toEqual(['erlang-base', '', '']);
    expect(await onAll(`stat -c '%U:%G %a' ${target}`)).toEqual(Array(3).fill('root:rabbitmq 640'));
    const ask = (host: LabHost) => host.ctl('eval', 'element(2, application:get_env(rabbit, heartbeat)).');
    expect((await Promise.all(lab().hosts.map(ask))).map(({ stdout }) => stdout.trim())).toEqual(['45', '45', '20']);
  }, 3_600_000);

  test('--if-needed restarts only the node on which something has changed', async () => {
    const ifNeeded = ['--if-needed', '--yes', '--detailed-exit-codes'];
    const idle = await put(good, ...ifNeeded);
    expect(idle.code, toldBy(idle)).toBe(2);
    const [, changed, flagged] = lab().hosts as readonly [LabHost, LabHost, LabHost];
    // Like a tool that preserves the time of its source.
    await shellOn(
      changed,
      'cd /etc/rabbitmq; echo "heartbeat = 30" >>rabbitmq.conf; touch -d 2020-01-01 rabbitmq.conf',
    );
    await shellOn(flagged, 'touch /run/reboot-required');
    const plan = JSON.parse((await restart('plan', '--if-needed', '--reboot')).stdout);
    expect(plan.nodes.flatMap(({ reasons }: { reasons: string[] }) => reasons).toSorted()).toEqual([
      '/etc/rabbitmq/rabbitmq.conf has changed',
      '/run/reboot-required exists',
    ]);
    const ran = await withTraffic(lab(), false, () => restart(...ifNeeded, '--trial', ...patient));
    expect(ran.code, toldBy(ran)).toBe(0);
    expect(nodesIn(ran, 'stop')).toEqual([changed.node]);
    expect(verdictsOf(ran, 'trial')).toMatchObject([{ level: 'ok', node: changed.node }]);
    expect((await restart(...ifNeeded)).code).toBe(2);
  });

  test('--put refuses a typing error before any node stops', async () => {
    const starts = await Promise.all(lab().hosts.map(startsOn));
    const ran = await put(`${good}default_pas = ${secret}\n`, '--nodes', lab().hosts[0]?.node ?? '', '--yes');
    expect(ran.code, toldBy(ran)).toBe(69);
    const message = expect.stringContaining(`${target}:4: default_pas is unknown`);
    expect(verdictsOf(ran, 'trial')).toMatchObject([{ level: 'blocker', message }]);
    expect(await Promise.all(lab().hosts.map(startsOn))).toEqual(starts);
    expect(await onAll(`cat ${target}`)).toEqual(Array(3).fill(good.trim()));
    await expectNoSecret(ran);
  });

  test.each([
    [
      'a port that is in use',
      'listeners.tcp.first = 5672\nlisteners.tcp.second = 5673',
      'a port is already in use',
      gapLimit,
    ],
    ['a limit that raises an alarm', 'disk_free_limit.absolute = 900000GB', 'it has a disk alarm', alarmGapLimit],
  ])('--put gives a node its old file back after %s', async (_, lines, reason, limit) => {
    const host = lab().hosts[1] as LabHost;
    await shellOn(host, `systemctl is-active squatter || systemd-run --unit=squatter perl -e '${listenOn5673}'`);
    const ran = await withTraffic(
      lab(),
      false,
      () => put(`${good}${lines}\n`, '--nodes', host.node, '--yes', ...patient),
      limit,
    );
    expect(ran.code, toldBy(ran)).toBe(75);
    expect(verdictsOf(ran, 'trial')).toMatchObject([{ level: 'ok' }]);
    expect(ran.events.at(-1)).toMatchObject({
      ...{ outcome: 'paused', message: expect.stringContaining(reason), nodes: { [host.node]: 'to-do' } },
      hint: expect.stringContaining('has its previous settings back and is in service'),
    });
    expect(await shellOn(host, `cat ${target}`)).toBe(good.trim());
    expect(JSON.parse((await restart('status')).stdout).nodes).toMatchObject([
      { standing: 'to-do', service: 'active' },
    ]);
    await expectNoSecret(ran);
    const aborted = await restart('abort', '--yes');
    expect(aborted.events.at(-1)).toMatchObject({ message: 'the run was aborted; every node is in service' });
    await until('the statistics to show no alarm', async () => (await restart('plan')).code === 0);
  });
});

const bootId = 'cat /proc/sys/kernel/random/boot_id';
const listenOn5673 = 'use IO::Socket::INET; $s = IO::Socket::INET->new(LocalPort => 5673, Listen => 1) or die; sleep';

/** Installs version 1 of an empty package, and offers version 2. */
const offerTool = `cd /srv/repository
for version in 1 2; do
  mkdir -p /tmp/tool/DEBIAN
  printf 'Package: lab-tool\\nVersion: %s\\nArchitecture: all\\nMaintainer: lab\\nDescription: empty\\n' $version >/tmp/tool/DEBIAN/control
  dpkg-deb -b /tmp/tool tool$version.deb
done
dpkg -i tool1.deb
{ dpkg-deb -f tool2.deb; echo "Filename: ./tool2.deb"; echo "Size: $(stat -c %s tool2.deb)"; echo "SHA256: $(sha256sum <tool2.deb | cut -c-64)"; } >>Packages
apt-get -q update`;

/** Does the part of the firmware. */
async function powerOnOnceOff(host: LabHost): Promise<void> {
  await host.awaitShutdown();
  await host.powerOn();
}

const nodesIn = ({ events }: Ran, state: string) =>
  events.flatMap((event) => (event.event === 'state' && event.state === state ? event.node : []));

const verdictsOf = ({ events }: Ran, check: string): readonly RunEvent[] =>
  events.filter((event) => event.event === 'verdict' && event.check === check);
