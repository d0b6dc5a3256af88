import { afterAll, beforeAll, expect, test } from 'vitest';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { loseTraffic } from '../lab/network.ts';
import { reportToStderr } from '../lab/report.ts';
import { withLab } from '../lab/with-lab.ts';
import { awkwardNames, declareQueues } from './awkward-names.ts';
import { closeToOutside, openToAll } from './management-port.ts';
import { Operator } from './operator.ts';
import { ensureCluster, toolSays } from './states.ts';
import { lastHosts } from './two-hosts.ts';

const pipeline = `"$@" list_queues name messages --formatter json | jq -c 'map(.name)'`;

withLab('trixie', 'awkward queue names through tunnels, jump hosts and failover', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  let gateway: string;
  const operators: Operator[] = [];

  beforeAll(async () => {
    [first, second] = lastHosts(lab());
    gateway = first.address.replace(/\d+$/, '1');
    await installMissing(['jq'], reportToStderr);
    await ensureCluster(first, second);
    // Declare them on the second node, which stays up.
    await declareQueues(lab(), second, awkwardNames);
  });
  afterAll(async () => {
    for (const operator of operators) operator.leave();
    await Promise.all([first.reset(), second.reset()]);
  });

  const operatorWith = (options: Omit<ConstructorParameters<typeof Operator>[1], 'hosts'> = {}): Operator => {
    const operator = new Operator(lab(), { hosts: [first, second], ...options });
    operators.push(operator);
    return operator;
  };
  const expectAllNames = async (operator: Operator, stderr: unknown = '') => {
    const listed = await operator.shell(pipeline);
    expect({ ...listed, stdout: '' }).toEqual({ code: 0, stdout: '', stderr });
    expect((JSON.parse(listed.stdout) as string[]).toSorted()).toEqual(awkwardNames.toSorted());
  };

  /** Pipes two names into a shell loop. The first command must not consume the second name from stdin. */
  const expectLoopMakesBoth = async (operator: Operator) => {
    const loop = `printf 'loop a\\nloop b\\n' | while read v; do "$@" add_vhost "$v" || exit; done`;
    const { code, stdout, stderr } = await operator.shell(loop);
    expect({ code, stdout, stderr }).toMatchObject({
      code: 0,
      stdout: 'Adding vhost "loop a" ...\nAdding vhost "loop b" ...\n',
    });
    const names = (await toolSays(second, '--silent', 'list_vhosts')).trim().split('\n');
    expect(names.filter((name) => name.startsWith('loop'))).toEqual(['loop a', 'loop b']);
    // Creating the virtual host gave no user permissions in it.
    expect((await toolSays(second, '--silent', 'list_permissions', '-p', 'loop a')).trim()).toBe('');
    for (const name of ['loop a', 'loop b']) await toolSays(second, 'delete_vhost', name);
  };

  test('list_queues passes every name to jq, and a loop over add_vhost creates each virtual host', async () => {
    await expectAllNames(operatorWith());
    await expectLoopMakesBoth(operatorWith());
  });

  test('list_queues prints the same text as the node tool', async () => {
    const { stdout, code } = await operatorWith().run('--silent', 'list_queues', 'name', 'messages');
    expect(code).toBe(0);
    const theirs = await second.ctl('--silent', 'list_queues', 'name', 'messages');
    expect(stdout.split('\n').toSorted()).toEqual(theirs.stdout.split('\n').toSorted());
    expect(stdout.split('\n').length).toBeGreaterThan(awkwardNames.length);
  });

  test('uses a tunnel if the port is closed to the outside', async () => {
    await closeToOutside(first);
    try {
      await expectAllNames(operatorWith({ api: { tunnel: true } }));
      await expectLoopMakesBoth(operatorWith({ api: { tunnel: true } }));
      const closed = await operatorWith().run('-n', first.node, '--api-only', 'list_queues');
      expect(closed).toMatchObject({ code: 69, stdout: '' });
    } finally {
      await openToAll(first);
    }
  });

  test('reaches the node through a jump host', async () => {
    // The node answers the other host, but no longer this machine.
    await loseTraffic(first.name, gateway);
    try {
      const ssh = { jump: `ops@${second.address}` };
      await expectAllNames(operatorWith({ api: { tunnel: true }, ssh }));
      await expectLoopMakesBoth(operatorWith({ api: { tunnel: true }, ssh }));
      const stopped = await operatorWith({ ssh }).run('on-node', '-n', first.node, '--', 'rabbitmqctl', 'version');
      expect(stopped).toEqual({ code: 0, stdout: `${lab().version}\n`, stderr: '' });
    } finally {
      await first.forgetPartitions();
    }
  });

  test('fails over within the time limit if the first node hangs', async () => {
    await first.run(['pkill', '-STOP', 'beam.smp']);
    try {
      const { code, stdout, stderr } = await operatorWith().run('--timeout', '8', 'list_users');
      expect({ code, stderr }).toEqual({
        code: 0,
        stderr: `${first.node} does not answer (no answer in time): using ${second.node} instead\n`,
      });
      expect(stdout).toContain('guest');
    } finally {
      await first.run(['pkill', '-CONT', 'beam.smp']);
    }
  });

  test('fails over if the packets of the first node are lost', async () => {
    await loseTraffic(first.name, gateway);
    try {
      const { code, stderr } = await operatorWith().run('list_vhosts');
      expect({ code, stderr }).toEqual({
        code: 0,
        stderr: `${first.node} does not answer (connection timed out): using ${second.node} instead\n`,
      });
    } finally {
      await first.forgetPartitions();
    }
  });

  test('fails over with a one-line notice if the first node is down', async () => {
    await first.killBroker();
    await expectAllNames(operatorWith(), expect.stringMatching(new RegExp(`^${first.node} does not answer .*\n$`)));
    await expectLoopMakesBoth(operatorWith());
    const about = await operatorWith().run('-n', first.node, '--api-only', 'list_queues');
    expect(about).toMatchObject({ code: 69, stdout: '' });
  });
});
