import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { clusterOfTwo } from './cluster-of-two.ts';
import type { Operator } from './operator.ts';
import { outputOf, toolSays } from './states.ts';

interface Item {
  readonly name: string;
  readonly state: string;
  readonly says: string;
}

withLab('trixie', 'doctor', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  let operator: Operator;

  clusterOfTwo(lab, (cluster) => {
    ({ first, second, operator } = cluster);
  });
  afterAll(() => lab().heal());

  const doctor = async (...argv: readonly string[]) => {
    const limit = argv.includes('--timeout') ? [] : ['--timeout', '60'];
    const { code, stdout } = await operator.run('doctor', '--json', ...limit, second.node, ...argv);
    const [node] = (JSON.parse(stdout) as { nodes: { first: Item | null; branches: { items: Item[] }[] }[] }).nodes;
    const items = (node?.branches ?? []).flatMap((branch) => branch.items);
    const bad = items.filter(({ state }) => state === 'failed').map(({ name, says }) => `${name}: ${says}`);
    return { code, first: node?.first?.name, bad, items };
  };

  /** Runs `line` on the second host, then doctor, then `undo`. */
  const during = async (line: string, undo: string, ...argv: readonly string[]) => {
    outputOf(line, await second.run(['sh', '-c', line]));
    try {
      return await doctor(...argv);
    } finally {
      outputOf(undo, await second.run(['sh', '-c', undo]));
    }
  };

  test('passes every check on a healthy node', async () => {
    const { code, bad, items } = await doctor();
    expect({ code, bad }).toEqual({ code: 0, bad: [] });
    // The log may still show what an earlier file has done.
    expect(
      items
        .map(({ name }) => name)
        .filter((name) => !['disconnects', 'warnings', 'rare warnings', 'client errors'].includes(name)),
    ).toEqual([
      ...['SSH', 'root', 'package', 'cookie', 'disk', 'service', 'epmd', 'clock', 'log'],
      ...[first.node, 'cookie', 'name', 'port', 'HTTP', 'user', 'proxy', 'alarms', 'vhosts', 'memory-limit', 'clients'],
    ]);
    const { code: plain, stdout } = await operator.run('doctor', second.name);
    expect({ plain, stdout }).toEqual({ plain: 0, stdout: expect.stringContaining('No check failed.') });
  });

  const cookie = '/var/lib/rabbitmq/.erlang.cookie';

  test('finds a cookie with the wrong mode, owner or content', async () => {
    const open = await during(`chmod 644 ${cookie}`, `chmod 400 ${cookie}`);
    expect(open).toMatchObject({ code: 69, first: 'cookie', bad: [expect.stringContaining('mode 644')] });
    const foreign = await during(`chown root ${cookie}`, `chown rabbitmq ${cookie}`);
    expect(foreign.bad).toEqual([expect.stringContaining('belongs to root')]);
    const other = await during(
      `cp -p ${cookie} /root/cookie; printf OTHER > ${cookie}`,
      `cp -p /root/cookie ${cookie}`,
    );
    expect(other.bad).toEqual([
      expect.stringContaining('cookie: the broker runs with another cookie than its file'),
      `cookie: differs from the cookie of ${first.node}: the nodes cannot connect`,
    ]);
  });

  test('finds a peer name that does not resolve on the node', async () => {
    const hide = `cp -p /etc/hosts /root/hosts; grep -v -w ${first.name} /root/hosts > /etc/hosts`;
    const { first: reason, bad } = await during(hide, 'cp -p /root/hosts /etc/hosts');
    expect({ reason, bad }).toEqual({
      reason: first.node,
      bad: [`${first.node}: ${first.name} does not resolve there`],
    });
  });

  const dpkg = '/var/lib/dpkg/status';
  /** Runs doctor while dpkg's status file has this change, written as dpkg would write it. */
  const packageWith = (change: string) =>
    during(
      `cp -p ${dpkg} /root/dpkg-status; sed -i '/^Package: rabbitmq-server$/,/^$/ ${change}' ${dpkg}`,
      `cp -p /root/dpkg-status ${dpkg}`,
    );

  test('finds a half-configured package, a removed package and a version mismatch', async () => {
    const half = await packageWith('s/^Status: .*/Status: install ok half-configured/');
    expect(half).toMatchObject({ code: 69, first: 'package', bad: [expect.stringContaining('half-configured')] });
    const removed = await packageWith('s/^Status: .*/Status: deinstall ok config-files/');
    const says = ({ items }: typeof removed, wanted: string) =>
      items.filter(({ name }) => name === wanted).map((item) => `${item.state} ${item.says}`);
    expect(says(removed, 'package')).toEqual(['warning the rabbitmq-server package is not installed']);
    const skewed = await packageWith('s/^Version: .*/Version: 4.0.9-1/');
    expect(skewed).toMatchObject({ code: 0, bad: [] });
    expect(says(skewed, 'version')).toEqual([
      expect.stringMatching(`^warning it has 4.0.9-1, ${first.node} has ${lab().version}`),
    ]);
  });

  test.runIf(runsTier('all'))('finds a running node that is missing from epmd', async () => {
    // The node registers with epmd again at its next check, within a minute.
    const leave =
      'timer:send_after(30000, rabbit_epmd_monitor, check), sys:replace_state(erl_epmd, fun(S) -> gen_tcp:close(element(2, S)), setelement(2, S, -1) end), ok.';
    await toolSays(second, 'eval', leave);
    const { first: reason, bad } = await doctor();
    expect({ reason, bad }).toEqual({ reason: 'epmd', bad: ['epmd: knows no node'] });
    await until('the node to register with epmd again', async () => (await second.ctl('ping')).code === 0);
    expect((await doctor()).bad).toEqual([]);
  });

  test('finds a wrong password and a user without tags', async () => {
    const file = join(operator.home, 'wrong');
    writeFileSync(file, 'wrong\n', { mode: 0o600 });
    expect(await doctor('--password-file', file)).toMatchObject({ code: 69, first: 'login' });
    await first.ctl('add_user', 'plain', 'wrong');
    expect((await doctor('--username', 'plain', '--password-file', file)).bad.join()).toMatch(/^login: user "plain"/);
    await first.ctl('delete_user', 'plain');
  });

  test.runIf(runsTier('all'))('reports a broken link between nodes as the first thing to fix', async () => {
    await second.partitionFrom([first]);
    const { first: reason, bad } = await doctor('--timeout', '4').finally(() => lab().heal());
    expect(reason).toBe(first.node);
    expect(bad[0]).toContain(`(${first.address}) cannot be reached at port 4369`);
  });

  test.runIf(runsTier('all'))('finds a stopped broker and a stopped sshd', async () => {
    await second.stopBroker();
    const { first: reason, bad } = await doctor();
    expect(reason).toBe('service');
    expect(bad).toEqual(['service: rabbitmq-server is inactive', expect.stringContaining('15672 on')]);
    await second.stopSsh();
    const shut = await doctor();
    await second.startSsh();
    expect(shut).toMatchObject({ code: 69, first: 'SSH' });
  });
});
