import { expect, test } from 'vitest';
import { quoteWords } from '../../../src/text/quote.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { removeSecondBroker, second, secondNode, secondPorts, secondStartArgv } from '../../lab/second-broker.ts';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { managementPlugin } from '../management-port.ts';
import { adviceFollower } from './follow.ts';

withLab('trixie', 'the advice about brokers that need custom commands', (lab) => {
  const { configure, follow } = adviceFollower(lab, { members: 1 });
  const host = (index: number) => lab().hosts[index] as LabHost;
  const asCommand = (argv: readonly string[]) => ({ COMMAND: quoteWords([JSON.stringify(argv)]) });
  const isActive = async (one: LabHost) => (await one.run(['systemctl', 'is-active', 'rabbitmq-server'])).code === 0;
  const confirm = true;

  /** Adds a cluster of one node to the config file, and returns the option that selects it. */
  const addCluster = (name: string, node: string, url: string, machine: LabHost) => {
    configure(`
[clusters.${name}]
nodes = ["${node}"]
api = { url = "${url}", username = "${lab().username}", password_file = "${lab().passwordFile}" }
ssh = { host = "${machine.address}", user = "ops", config_file = "${lab().sshConfigFile}" }
`);
    return ['-C', name];
  };

  test('a broker that has never run', async ({ onTestFinished }) => {
    const node = secondNode(host(1));
    onTestFinished(() => removeSecondBroker(host(1)));
    const cluster = addCluster('second', node, `http://${host(1).address}:${secondPorts.management}`, host(1));
    const fill = asCommand(['sudo', ...secondStartArgv]);
    await follow('start-node --start-command', [...cluster, 'start-node', node], { fill });
    expect(await second(host(1), 'list_vhosts')).toMatchObject({ code: 0 });
  });

  test('a broker that its machine does not show', async () => {
    const { node, address } = host(1);
    const cluster = addCluster('hidden', node, `http://${address}:15672`, host(0));
    const fill = asCommand(['sudo', 'rabbitmqctl', '-n', '{node}', 'stop']);
    await follow('stop-node --stop-command', [...cluster, 'stop-node', node], { fill, confirm });
    await until(`${node} to stop`, async () => !(await isActive(host(1))));
    expect(await isActive(host(0))).toBe(true);
  });

  test('a broker that nothing reports on, with commands that run on this machine', async () => {
    const { node, name, address } = host(2);
    const cluster = addCluster('silent', node, `http://${address}:15672`, host(0));
    await managementPlugin(host(2), 'disable');
    await host(2).partitionFrom([host(0)]);
    const stop = ['ssh', '-F', lab().sshConfigFile, name, 'sudo systemctl stop rabbitmq-server'];
    const commands = ['--stop-command', JSON.stringify(stop), '--start-command', 'true', '--version-command', 'true'];
    const report = [...cluster, 'stop-cluster', 'plan', ...commands, '--commands-on', 'local'];
    await follow('stop-node --stop-command --commands-on', report, { fill: asCommand(stop), confirm });
    expect(await isActive(host(2))).toBe(false);
  });
});
