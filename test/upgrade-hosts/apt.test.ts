import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { Unavailable } from '../../src/errors.ts';
import { nodeBroker } from '../../src/machines/broker/broker-service.ts';
import { aptPackages } from '../../src/machines/packages/apt.ts';
import type { Package, PackageManager } from '../../src/machines/packages/package-manager.ts';
import { detectPackageManager } from '../../src/machines/packages/package-systems.ts';
import type { Host } from '../../src/ssh/host.ts';
import type { JobState, Launcher } from '../../src/ssh/launcher.ts';
import { systemdLauncher } from '../../src/ssh/launcher.ts';
import { openHost } from '../../src/ssh/ssh-host.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { forkyVersion, packagesOf, patchedPackages, presentPackages } from '../lab/packages.ts';
import { publish } from '../lab/repository.ts';
import { until } from '../lab/until.ts';
import { withOwnLab } from '../lab/with-own-lab.ts';
import { runsTier } from '../runner/tiers.ts';

/**
 * One suite per apt behaviour: before version 3, apt keeps the file names of a file repository. That older apt also
 * upgrades 3.8.9 in mirrored-release.test.ts. `npm run test:upgrade:all` runs all tests of this file against it.
 */
const suites = [
  ...(runsTier('all') ? [{ suite: 'bullseye', later: 'bookworm', prefix: 'apta' }] : []),
  { suite: 'trixie', later: 'forky', prefix: 'aptb' },
];

describe.each(suites)('apt of $suite', ({ suite, later, prefix }) => {
  withOwnLab({ suite, hosts: 1, prefix }, 'packages', (lab) => {
    let host: Host;
    let apt: PackageManager;
    let launcher: Launcher;
    let before: readonly Package[];
    let present: string;
    const machine = (): LabHost => lab().host(`${prefix}1`);

    beforeAll(async () => {
      const own = [...(await presentPackages(suite)), ...(await patchedPackages(suite))];
      await publish(lab(), [...own, ...(await packagesOf(suite, later))]);
      host = openHost({ host: `${prefix}1`, configFile: lab().sshConfigFile });
      apt = aptPackages(host);
      launcher = systemdLauncher(host);
      const installed = await apt.installed();
      [before, present] = [installed.packages, installed.version];
    });
    afterAll(() => host?.close());

    /** Stops the broker, restores the original packages and empties the download cache. */
    beforeEach(async () => {
      await machine().run(['sh', '-c', bringBack]);
      await machine().run(['systemctl', 'stop', 'rabbitmq-server']);
      // On a busy machine systemd may have to kill the broker, and the unit would stay failed in later tests.
      await machine().run(['systemctl', 'reset-failed', 'rabbitmq-server']);
      await done(apt.restoreArgv(before));
      await machine().run([
        'sh',
        '-c',
        'systemctl unmask --runtime rabbitmq-server; apt-mark unhold rabbitmq-server; apt-get clean',
      ]);
    });

    async function job(argv: readonly string[]): Promise<JobState & { readonly said: string }> {
      await launcher.begin('rabbitctl-apt-test', argv);
      const ended = async () => {
        const now = await launcher.state('rabbitctl-apt-test');
        return now.state === 'running' ? undefined : now;
      };
      const state = await until('the job to end', ended, { seconds: 300 });
      const said = await launcher.output('rabbitctl-apt-test');
      await launcher.clear('rabbitctl-apt-test');
      return { ...state, said };
    }

    async function done(argv: readonly string[]): Promise<void> {
      expect(await job(argv)).toMatchObject({ state: 'succeeded' });
      expect(await nodeBroker(host, machine().node).probe()).toMatchObject({ service: 'inactive', processes: 0 });
    }

    const said = async (...argv: string[]) => (await machine().run(argv)).stdout.trim();

    test('installs staged packages without a repository, and starts nothing', async () => {
      expect(await detectPackageManager(host)).toBe('apt');
      const patch = await apt.candidate(`${present}+patch1`);
      expect(await apt.changes(patch)).toEqual([{ name: 'rabbitmq-server', from: present, to: patch }]);
      await apt.stage(patch);
      await machine().run(['sh', '-c', takeDown]);
      await machine().run(['sh', '-c', 'echo "# mine" >>/etc/default/rabbitmq-server']);
      const automatic = await said('apt-mark', 'showauto');
      await apt.hold(true);
      await done(apt.installArgv(patch));
      expect(await apt.installed()).toMatchObject({ version: patch, held: true });
      expect(await said('apt-mark', 'showauto')).toBe(automatic);
      expect(await said('tail', '-n', '1', '/etc/default/rabbitmq-server')).toBe('# mine');
      // Installs again, as a resumed run would.
      await done(apt.installArgv(patch));
    });

    test.runIf(runsTier('all'))('installs a staged version that the package lists no longer contain', async () => {
      const patch = `${present}+patch1`;
      await apt.stage(patch);
      const renew = 'mv /srv/repository/Packages /srv/ && touch /srv/repository/Packages && apt-get update';
      await machine().run(['sh', '-c', renew]);
      await expect(apt.changes(patch)).rejects.toThrow('cannot install');
      // A resumed run stages again.
      await apt.stage(patch);
      await done(apt.installArgv(patch));
      expect((await apt.installed()).version).toBe(patch);
      await done(apt.restoreArgv(before));
      expect((await apt.installed()).packages).toEqual(before);
      await machine().run(['sh', '-c', 'mv /srv/Packages /srv/repository/ && apt-get update']);
    });

    test('names an installed package that neither a repository nor the archives have', async () => {
      const patch = `${present}+patch1`;
      await said('sh', '-c', `mv /srv/repository/rabbitmq-server_${present}_all.deb /srv/`);
      const gone = await apt.stage(patch);
      await said('sh', '-c', 'cp /srv/*.deb /var/cache/apt/archives/');
      const archived = await apt.stage(patch);
      await said('sh', '-c', 'mv /srv/*.deb /srv/repository/');
      expect([gone?.names, archived]).toEqual([['rabbitmq-server'], undefined]);
    });

    test('fails to stage if the repository is down, and installs nothing unstaged', async () => {
      await machine().run(['sh', '-c', takeDown]);
      await expect(apt.stage(`${present}+patch1`)).rejects.toThrow(Unavailable);
      expect(await job(apt.installArgv(`${present}+patch1`))).toMatchObject({ state: 'failed' });
      expect((await apt.installed()).version).toBe(present);
    });

    test('installs a later release with its Erlang, and rolls both back without a repository', async () => {
      const version = await apt.candidate(later === 'forky' ? await forkyVersion() : '3.10.8');
      const changes = await apt.changes(version);
      expect(changes.map(({ name }) => name)).toContain('erlang-base');
      expect((await apt.stage(version))?.names.join() ?? '').not.toMatch(/erlang|rabbitmq/);
      await machine().run(['sh', '-c', takeDown]);
      await done(apt.installArgv(version));
      expect((await apt.installed()).version).toBe(version);
      await done(apt.restoreArgv(before));
      expect((await apt.installed()).packages).toEqual(before);
    });

    test('repeating the command completes an installation whose post-install failed', async () => {
      const broken = `${present}+broken`;
      await apt.stage(broken);
      expect(await job(apt.installArgv(broken))).toMatchObject({
        state: 'failed',
        said: expect.stringContaining('broken on purpose'),
      });
      expect((await apt.installed()).version).toBe(`${broken} (half-configured)`);
      await apt.stage(broken);
      await machine().run(['sh', '-c', 'printf "#!/bin/sh\\n" >/var/lib/dpkg/info/rabbitmq-server.postinst']);
      await done(apt.installArgv(broken));
      expect((await apt.installed()).version).toBe(broken);
    });

    test('repeating the command completes a killed installation', async () => {
      const patch = `${present}+patch2`;
      await apt.stage(patch);
      const killed = machine().run(['sh', '-c', killScript, 'sh', 'rabbitctl-apt-cut.service']);
      await launcher.begin('rabbitctl-apt-cut', apt.installArgv(patch));
      expect(await killed).toMatchObject({ code: 0 });
      await launcher.clear('rabbitctl-apt-cut');
      expect((await apt.installed()).version).toBe(`${present} (half-installed)`);
      await apt.stage(patch);
      await done(apt.installArgv(patch));
      expect((await apt.installed()).version).toBe(patch);
    });

    test('waits for the apt and dpkg locks', async () => {
      await apt.stage(`${present}+patch1`);
      for (const lock of ['/var/cache/apt/archives/lock', '/var/lib/dpkg/lock-frontend']) {
        await machine().run(['systemd-run', '--quiet', 'perl', '-e', lockScript, lock, '4']);
        await until(
          'the lock to be held',
          async () => (await said('sh', '-c', 'cat /proc/locks')).includes('POSIX') || undefined,
        );
        await apt.hold(true);
        await done(apt.installArgv(lock.includes('dpkg') ? `${present}+patch2` : `${present}+patch1`));
        await apt.stage(`${present}+patch2`);
      }
    });

    test.runIf(runsTier('all'))('does not start a custom unit in /etc either', async () => {
      const own = '/etc/systemd/system/rabbitmq-server.service';
      await machine().run([
        'sh',
        '-c',
        `cp /lib/systemd/system/rabbitmq-server.service ${own}; systemctl daemon-reload`,
      ]);
      await apt.stage(`${present}+patch1`);
      await done(apt.installArgv(`${present}+patch1`));
      expect(await said('sh', '-c', 'ls /run/systemd/system/rabbitmq-server.service.d')).toBe('');
      await machine().run(['sh', '-c', `rm ${own}; systemctl daemon-reload`]);
    });
  });
});

/** Simulates a mirror that is down: the package lists stay, but the files are gone. */
const takeDown = 'mkdir -p /srv/away && mv /srv/repository/*.deb /srv/away/';
const bringBack = '[ ! -d /srv/away ] || { mv /srv/away/*.deb /srv/repository/; rmdir /srv/away; }';

const killScript = `
until [ "$(dpkg-query -W -f '\${db:Status-Status}' rabbitmq-server)" = half-installed ]; do [ $((tries += 1)) -lt 3000 ] || exit; done
systemctl kill --signal=KILL "$1"
`;

const lockScript = `use Fcntl; open(my $file, '+<', $ARGV[0]) or die; my $lock = pack('s s l! l! i', F_WRLCK, 0, 0, 0, 0);
fcntl($file, F_SETLKW, $lock) or die; sleep $ARGV[1];`;
