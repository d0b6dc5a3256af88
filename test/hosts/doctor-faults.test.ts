import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { closePort, openPorts } from '../lab/firewall.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { openToAll, speakTls } from './management-port.ts';
import { Operator } from './operator.ts';
import { ensureCluster, outputOf, toolSays } from './states.ts';
import { lastHosts } from './two-hosts.ts';

interface Item {
  readonly name: string;
  readonly state: string;
  readonly says: string;
}

withLab('trixie', 'doctor with faults in ports, disks and machines', (lab: () => Lab) => {
  let first: LabHost;
  let second: LabHost;
  const undo: (() => Promise<unknown>)[] = [];

  beforeAll(async () => {
    [first, second] = lastHosts(lab());
    await ensureCluster(first, second);
  });
  afterEach(async () => {
    for (const step of undo.splice(0).toReversed()) await step();
  });
  afterAll(() => Promise.all([first.reset(), second.reset()]));

  const sh = async (host: LabHost, line: string) => outputOf(line, await host.run(['sh', '-ec', line]));

  /** Runs doctor on the second node with these settings, and returns its failures and warnings. */
  const doctor = async (api = {}, timeout = '60') => {
    const operator = new Operator(lab(), { hosts: [first, second], api });
    const { code, stdout } = await operator.run('doctor', '--json', '--timeout', timeout, second.node);
    operator.leave();
    const [node] = (JSON.parse(stdout) as { nodes: { first: Item | null; branches: { items: Item[] }[] }[] }).nodes;
    const items = (node?.branches ?? []).flatMap((branch) => branch.items);
    const itemsIn = (wanted: string) =>
      items.filter(({ state }) => state === wanted).map(({ name, says }) => `${name}: ${says}`);
    // The broker notices a small disk, and its end, only at its next check.
    const failed = itemsIn('failed').filter((line) => !line.includes('has a disk alarm'));
    return { code, first: node?.first?.name, failed, warned: itemsIn('warning') };
  };

  test('finds a blocked distribution port and a blocked HTTP port', async () => {
    undo.push(
      // TCP sends the dropped packets again only after a long pause. Until then, the API waits for the other node.
      () => toolSays(second, 'eval', `pong = net_adm:ping('${first.node}').`),
      () => openPorts(first.name),
      () => openPorts(second.name),
    );
    await closePort(first.name, 25672);
    await closePort(second.name, 15672);
    const { first: reason, failed } = await doctor({}, '4');
    expect({ reason, failed }).toEqual({
      reason: first.node,
      failed: [
        `${first.node}: ${first.name} (${first.address}) cannot be reached at port 25672`,
        expect.stringMatching(/^port: 15672 on .*: no answer in 5 s$/),
      ],
    });
  });

  test('finds clock skew, a full disk, and sudo that requires a password', async () => {
    const date = '/usr/local/bin/date';
    const small = '/var/lib/rabbitmq/mnesia';
    undo.push(() =>
      sh(second, `rm -f ${date}; umount ${small}; [ ! -e /root/sudoers ] || mv /root/sudoers /etc/sudoers.d/ops`),
    );
    await sh(second, `printf '#!/bin/sh\\nexec /usr/bin/date -d "+1 hour" "$@"\\n' > ${date}; chmod 755 ${date}`);
    // The mount hides the data of the running broker, which keeps its open files.
    await sh(second, `mount -t tmpfs -o size=8m tmpfs ${small}`);
    const { code, failed, warned } = await doctor();
    expect({ code, failed }).toEqual({ code: 69, failed: [expect.stringMatching(/^disk: 8 MB free/)] });
    expect(warned).toContainEqual(expect.stringMatching(/^clock: (3600|3599)\.\d s ahead of this machine$/));
    await sh(second, 'mv /etc/sudoers.d/ops /root/sudoers');
    const shut = await doctor();
    expect({ first: shut.first, failed: shut.failed }).toEqual({
      first: 'root',
      failed: [expect.stringContaining('sudo')],
    });
  });

  test('finds an unknown host name, a port without HTTP, and an expired certificate', async () => {
    expect(await doctor({ url: 'http://mq.invalid:15672' })).toMatchObject({ code: 69, first: 'name' });
    expect(await doctor({ url: 'http://{host}:22' })).toMatchObject({ code: 69, first: 'HTTP' });
    const directory = '/var/lib/rabbitmq';
    const dates = '-not_before 20240101000000Z -not_after 20240102000000Z';
    const files = `-keyout ${directory}/old.key -out ${directory}/old.pem`;
    await sh(
      second,
      `openssl req -x509 -newkey rsa:2048 -nodes ${dates} -subj /CN=old ${files}; chown rabbitmq ${directory}/old.*`,
    );
    undo.push(() => openToAll(second));
    await speakTls(second, `${directory}/old.pem`, `${directory}/old.key`);
    const { first: reason, failed } = await doctor({ url: 'https://{host}:15671' });
    expect({ reason, failed }).toEqual({
      reason: 'TLS',
      failed: [expect.stringMatching(/^TLS: the certificate of .*15671/)],
    });
  });

  test('reports the failed service if the configuration is invalid', async () => {
    await second.stopBroker();
    await sh(second, 'echo "no_such_key = 1" >> /etc/rabbitmq/rabbitmq.conf');
    await second.run(['systemctl', 'start', 'rabbitmq-server']);
    const { first: reason, failed } = await doctor();
    expect(reason).toBe('service');
    expect(failed.join('\n')).toMatch(/service: rabbitmq-server (is failed|fails to boot|is still starting)/);
  });
});
