import { once } from 'node:events';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { Operator } from '../hosts/operator.ts';
import { ensureAlone } from '../hosts/states.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { parseValid } from '../output/schemas.ts';
import { startsOn } from './cluster-of-lab.ts';
import { hurryTrials, shellOn } from './trial-node.ts';

withLab('trixie', 'the sandbox of a trial', (lab) => {
  let host: LabHost;
  let operator: Operator;
  const write = (name: string, text: string) => shellOn(host, `cat >/etc/rabbitmq/${name}`, `${text}\n`);
  const check = (...options: string[]) => operator.run('-n', host.node, 'check-config', ...options);

  beforeAll(async () => {
    [host] = lab().hosts as [LabHost];
    await ensureAlone(host);
    operator = new Operator(lab(), { hosts: [host] });
    await shellOn(host, 'cp -aT /etc/rabbitmq /etc/rabbitmq.kept');
  });
  afterEach(() => shellOn(host, 'rm -r /etc/rabbitmq; cp -a /etc/rabbitmq.kept /etc/rabbitmq'));
  afterAll(async () => {
    operator?.leave();
    await shellOn(host, 'rm -r /etc/rabbitmq.kept');
  });

  test('has a low priority, and is the first victim if memory runs short', async () => {
    await write('rabbitmq-env.conf', 'sleep 3601');
    const sleeper = async () => (await host.run(['pgrep', '-fx', 'sleep 3601'])).stdout.trim();
    const child = operator.start('-n', host.node, 'check-config');
    try {
      await until('the start script of the trial', async () => (await sleeper()) !== '', { seconds: 300 });
      const facts = await shellOn(host, `ps -o ni=,oomadj= -p ${await sleeper()}`);
      expect(facts.split(/ +/)).toEqual(['12', '1000']);
    } finally {
      child.kill('SIGINT');
      await once(child, 'exit');
    }
  });

  test('ends at its time limit', async () => {
    await write('rabbitmq-env.conf', 'sleep 3601');
    const ran = await check('--timeout', '5');
    expect(ran).toMatchObject({ code: 69, stderr: expect.stringContaining('time limit of 5 s') });
  });

  test('ends at its memory limit, and the node keeps serving', async ({ onTestFinished }) => {
    onTestFinished(async () => void (await shellOn(host, 'umount /proc/meminfo')));
    const undoHurry = await hurryTrials([host]);
    onTestFinished(async () => void (await undoHurry()));
    await shellOn(
      host,
      `sed 's/^MemAvailable:.*/MemAvailable: 1048576 kB/' /proc/meminfo >/run/meminfo; mount --bind /run/meminfo /proc/meminfo`,
    );
    await write('rabbitmq-env.conf', 'head -c 500M /dev/zero >/var/tmp/filler; sleep 3601');
    const starts = await startsOn(host);
    expect(await check()).toMatchObject({ code: 69, stderr: expect.stringContaining('memory limit of 512 MiB') });
    expect(await host.run(['test', '-e', '/var/tmp/filler'])).toMatchObject({ code: 1 });
    expect(await operator.run('--api-only', 'list_vhosts')).toMatchObject({ code: 0 });
    expect(await startsOn(host)).toBe(starts);
  });

  test('accepts a listener on a floating address only if the machine does', async ({ onTestFinished }) => {
    const allowBind = async (value: number) =>
      void (await shellOn(host, `unshare --mount-proc sysctl net.ipv4.ip_nonlocal_bind=${value}`));
    const undoHurry = await hurryTrials([host]);
    onTestFinished(async () => void (await Promise.all([allowBind(0), undoHurry()])));
    await write('rabbitmq.conf', `listeners.tcp.1 = ${lab().hosts[1]?.address}:5672`);
    expect(await check()).toMatchObject({ code: 65, stderr: expect.stringContaining('listeners.tcp.1') });
    await allowBind(1);
    const { code, stdout, stderr } = await check('-o', 'json');
    expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
    expect(parseValid(stdout, 'check-config')).toMatchObject({ boots: true });
  });
});
