import { once } from 'node:events';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { Operator } from '../hosts/operator.ts';
import { toolSays } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { presentPackages, versionIn } from '../lab/packages.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { putBack, startsOn } from './cluster-of-lab.ts';
import { hurryTrials, offerLaterRelease, packetsLeaving, planTrial, shellOn, tracesOn } from './trial-node.ts';

withLab('trixie', 'a trial boot', (lab) => {
  let host: LabHost;
  let peer: LabHost;
  let operator: Operator;
  let later: string;
  let present: string;
  const dropIn = '/run/systemd/system/rabbitmq-server.service.d';
  const write = (name: string, text: string) => shellOn(host, `cat >/etc/rabbitmq/${name}`, `${text}\n`);
  const tried = async (...options: string[]) =>
    (await planTrial(operator, later, ...options)).map(({ level, message }) => `${level}: ${message}`);

  beforeAll(async () => {
    [host, peer] = lab().hosts as [LabHost, LabHost];
    await lab().reset();
    later = await offerLaterRelease(lab());
    present = await versionIn((await presentPackages('trixie')).find((file) => /\/rabbitmq-server_/.test(file)) ?? '');
    await putBack(host, present);
    operator = new Operator(lab(), { hosts: [host] });
    await shellOn(host, 'cp -aT /etc/rabbitmq /etc/rabbitmq.kept');
  });
  beforeAll(() => hurryTrials([host]));
  afterEach(() => shellOn(host, 'rm -r /etc/rabbitmq; cp -a /etc/rabbitmq.kept /etc/rabbitmq'));
  afterAll(async () => {
    operator?.leave();
    await shellOn(host, 'rm -r /etc/rabbitmq.kept');
  });

  test('passes a good node, sees its machine, sends no packet and leaves nothing', async ({ onTestFinished }) => {
    onTestFinished(async () => {
      await shellOn(
        host,
        `umount '/srv/a disk'; rmdir '/srv/a disk'; rm ${dropIn}/trial.conf; systemctl daemon-reload`,
      );
    });
    await shellOn(
      host,
      `mkdir -p '/srv/a disk' ${dropIn}; mount -t tmpfs disk '/srv/a disk'; touch '/srv/a disk/seen'
      cat >${dropIn}/trial.conf; systemctl daemon-reload`,
      '[Service]\nEnvironment="DISK=/srv/a disk"\nLimitNOFILE=4001\n',
    );
    const conditions = '[ -e "$DISK/seen" ] && [ "$(ulimit -n)" = 4001 ] && touch "$DISK/written" || exit 1';
    await write('rabbitmq-env.conf', `RABBITMQ_NODENAME=${host.node}\n${conditions}`);
    await write('enabled_plugins', '[rabbitmq_management,rabbitmq_auth_backend_ldap].');
    await write(
      'rabbitmq.conf',
      `listeners.tcp.1 = ${host.address}:5672
cluster_formation.peer_discovery_backend = classic_config
cluster_formation.classic_config.nodes.1 = ${host.node}
cluster_formation.classic_config.nodes.2 = ${peer.node}
definitions.import_backend = https
definitions.https.url = https://${peer.name}/definitions.json
auth_backends.1 = ldap
auth_ldap.servers.1 = ${peer.name}
log.syslog = true
log.syslog.ip = ${peer.address}`,
    );
    const before = await tracesOn(host);
    const packets = await packetsLeaving(host, peer, async () => {
      expect(await tried()).toEqual([
        expect.stringMatching(/^ok: RabbitMQ 4\.3\.\d+ boots .* and accepts \d+ definitions/),
        ...['peer discovery', 'definitions over HTTPS', 'LDAP'].map(
          (feature) => `warning: not tried: ${feature}, because the trial has no network`,
        ),
      ]);
    });
    expect(packets).toEqual([]);
    expect(await tracesOn(host)).toBe(before);
    expect(await shellOn(host, "ls '/srv/a disk'")).toBe('seen');
  });

  test.runIf(runsTier('all'))('lists every refused object, and a plugin that is gone', async ({ onTestFinished }) => {
    onTestFinished(async () => void (await operator.run('delete_vhost', 'old', '--yes')));
    // 4.0 refuses a new ha-mode policy, but keeps one from 3.13.
    const declare = `V = <<"old">>, rabbit_vhost:add(V, V),
      [rabbit_amqqueue:declare(rabbit_misc:r(V, queue, Q), true, false, A, none, V)
       || L <- [[{<<"x-queue-master-locator">>, longstr, <<"min-masters">>}]],
          {Q, A} <- [{<<"a">>, L}, {<<"b">>, L}, {<<"good">>, []}, {<<"v1">>, [{<<"x-queue-version">>, long, 1}]}]],
      [rabbit_db_rtparams:set(V, <<"policy">>, P,
         [{<<"pattern">>, P}, {<<"definition">>, [D]}, {<<"priority">>, 0}, {<<"apply-to">>, <<"all">>}])
       || H <- [{<<"ha-mode">>, <<"all">>}], {P, D} <- [{<<"ha1">>, H}, {<<"ha2">>, H}, {<<"good">>, {<<"max-length">>, 1}}]].`;
    await toolSays(host, 'eval', declare);
    await write('enabled_plugins', '[rabbitmq_management,rabbitmq_gone].');
    const verdicts = await tried();
    expect(verdicts.toSorted()).toEqual([
      expect.stringMatching(/^blocker: .* without the enabled plugin rabbitmq_gone/),
      expect.stringMatching(/^blocker: .*x-queue-version.*\n {2}queue "v1"/),
      expect.stringMatching(/^blocker: .*from a client.*queue_master_locator.*(\n {2}queue "[ab]".*){2}/),
      expect.stringMatching(/^blocker: .*in an import.*ha-mode.*(\n {2}policy "ha[12]".*){2}/),
    ]);
  });

  test('check-config names the line that would stop a restart', async () => {
    await write('rabbitmq.conf', '# tuning\nheartbeet = 30');
    const { code, stderr } = await operator.run('check-config', '--all-nodes');
    expect(stderr).toMatch(/rabbitmq\.conf:2: heartbeet is unknown.*heartbeat/);
    expect(code).toBe(65);
  });

  test.each(['SIGINT', 'SIGKILL'] as const)('leaves nothing after %s', async (signal) => {
    await write('rabbitmq-env.conf', 'sleep 3601');
    const before = await tracesOn(host);
    const sleeps = async () => (await host.run(['pgrep', '-fx', 'sleep 3601'])).code === 0;
    const child = operator.start('-n', host.node, 'check-config');
    await until('the start script of the trial', sleeps);
    child.kill(signal);
    await once(child, 'exit');
    await until('the trial to vanish', async () => (await tracesOn(host)) === before);
    expect(await sleeps()).toBe(false);
  });

  test('starts no broker if the network is not private', async ({ onTestFinished }) => {
    onTestFinished(async () => void (await shellOn(host, 'rm /usr/local/bin/unshare')));
    const withoutNetwork = '#!/bin/sh\n[ "$1" != --net ] || shift\nexec /usr/bin/unshare "$@"\n';
    await shellOn(host, 'cd /usr/local/bin; cat >unshare; chmod 755 unshare', withoutNetwork);
    const { code, stderr } = await operator.run('-n', host.node, 'check-config');
    expect(stderr).toContain('not tried: the machine provides no private net namespace');
    expect(code).toBe(69);
  });

  test('a plain plan says that a machine without a private network has no trial', async ({ onTestFinished }) => {
    onTestFinished(async () => void (await shellOn(host, 'rm -f /usr/local/bin/unshare')));
    const plan = () => operator.run('rolling-upgrade', 'plan', '--to', `${present}+patch1`);
    if (runsTier('all')) expect((await plan()).stdout).not.toContain('no trial');
    await shellOn(host, 'ln -s /bin/false /usr/local/bin/unshare');
    expect(await plan()).toMatchObject({
      code: 0,
      stdout: expect.stringContaining('there will be no trial boot: the machine provides no private network'),
    });
  });

  test('without --to, the versions are listed, and --yes chooses none', async () => {
    const { code, stderr } = await operator.run('rolling-upgrade', '--yes');
    expect(stderr).toContain(`${host.node} has ${later} (no direct upgrade), ${present}+patch2 (supported next step)`);
    expect(stderr).toContain(`rolling-upgrade --to ${present}+patch2`);
    expect(code).toBe(64);
  });

  describe.runIf(runsTier('all'))('in the sweep', () => {
    test.each([
      ['cluster_formation.node_type = ram', 'Write one of: disc, disk'],
      ['federation.shutdown.timeout = 5000', 'federation.queues.shutdown.timeout'],
      ['max_message_size = 1048576', 'Set mqtt.max_packet_size_authenticated'],
      ['default_pass = abc:hunter2', 'has a colon'],
      ['ssl_options.cacertfile = /etc/hostname', 'Convert the file to PEM'],
      ['raft.segment_max_entries = 70000', '65535'],
      ['disk_free_limit.absolute = 2 GB', 'needs another value'],
    ])('refuses %s', async (line, remedy) => {
      await write('enabled_plugins', '[rabbitmq_management,rabbitmq_mqtt].');
      await write('rabbitmq.conf', `heartbeat = 30\n${line}`);
      const [verdict = ''] = await tried();
      const [headline, fault, quote] = verdict.split('\n');
      expect(headline).toMatch(/^blocker: .* does not boot$/);
      expect(fault, verdict).toContain(`/etc/rabbitmq/rabbitmq.conf:2: ${line.split(' ')[0]}`);
      expect(fault, verdict).toContain(remedy);
      expect(quote).toBe('The broker says:');
      expect(verdict).not.toContain('hunter2');
    });

    test('finds a broken advanced.config with --packages command, and takes the override', async () => {
      await write('advanced.config', '[{rabbit,\n[{heartbeat,}]}].');
      const commands = ['install', 'stop', 'start'].flatMap((name) => [`--${name}-command`, 'false']);
      const options = ['--packages', 'command', ...commands, '--version-command', `echo ${present}`];
      expect(await tried(...options, '--allow-failed-trial')).toEqual([
        expect.stringMatching(/^warning: .*advanced\.config:2: the syntax is wrong.*overridden/s),
      ]);
      expect(await planTrial(operator, '4.0.99', ...options)).toMatchObject([
        { level: 'warning', message: expect.stringMatching(/^not tried: .*4\.0\.99 is not available/) },
      ]);
    });

    test.for([
      ['/srv/auto/mounted/ca.pem', 0, 'boots'],
      ['/srv/auto/expired/ca.pem', 69, 'cannot see the mount /srv/auto,'],
      ['/etc/rabbitmq/tls/ca.pem', 69, 'cannot see the mount /etc/rabbitmq/tls,'],
    ] as const)('does not blame the certificate %s on autofs', async ([file, code, words], { onTestFinished }) => {
      onTestFinished(async () => {
        await shellOn(host, 'rm -f /usr/local/bin/awk; umount -R /srv/auto; rmdir /srv/auto');
      });
      // Not every kernel has autofs, so the trial reads a table of mounts in which a tmpfs has that type.
      const awk = `#!/bin/sh
        [ "$2" = /proc/self/mounts ] || exec /usr/bin/awk "$@"
        sed 's|/srv/auto tmpfs|/srv/auto autofs|' "$2" | /usr/bin/awk "$1"`;
      await shellOn(
        host,
        `mkdir /srv/auto; mount -t tmpfs map /srv/auto; cd /srv/auto; mkdir mounted expired; mount -t tmpfs disk mounted
        touch mounted/ca.pem expired/ca.pem; ln -s /srv/auto/expired /etc/rabbitmq/tls
        cd /usr/local/bin; cat >awk; chmod 755 awk`,
        awk,
      );
      await write('rabbitmq.conf', `ssl_options.cacertfile = ${file}`);
      const ran = await operator.run('-n', host.node, 'check-config');
      expect([ran.code, ran.stdout + ran.stderr]).toEqual([code, expect.stringContaining(words)]);
    });

    test('offers the next step on a terminal', async () => {
      const child = operator.onTerminal('rolling-upgrade', 'plan');
      let screen = '';
      child.stdout.on('data', (chunk) => {
        screen += chunk;
      });
      await until('the offer', () => screen.includes('[y/N]'));
      child.stdin.write('y\n');
      await once(child, 'close');
      expect(screen).toContain(`${present} → ${present}+patch2`);
    });

    test('lists a failed trial with the other blockers of a run', async () => {
      await write('rabbitmq.conf', 'heartbeet = 30');
      const ran = await operator.run('rolling-upgrade', '--to', later, '--yes');
      expect(ran).toMatchObject({ code: 69, stdout: expect.stringMatching(/✗ path.*✗ trial/s) });
    });

    test('pauses a run before any node stops, and resume tries again', async ({ onTestFinished }) => {
      onTestFinished(() => putBack(host, present));
      await write('advanced.config', 'broken');
      const starts = await startsOn(host);
      const paused = await operator.run('rolling-upgrade', '--to', `${present}+patch1`, '--yes');
      expect(paused).toMatchObject({ code: 75, stderr: expect.stringContaining('Paused in trial') });
      expect(await startsOn(host)).toBe(starts);
      await shellOn(host, 'rm /etc/rabbitmq/advanced.config');
      const resumed = await operator.run('rolling-upgrade', 'resume', '--yes');
      expect(resumed).toMatchObject({ code: 0, stderr: expect.stringContaining('ok: trial: RabbitMQ 4.0') });
    });
  });
});
