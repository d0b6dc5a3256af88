import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { run } from '../lab/child-process.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { openToAll, speakTls } from './management-port.ts';
import { Operator } from './operator.ts';
import { expectRefusal } from './refusals.ts';
import { ensureAlone, outputOf } from './states.ts';
import { lastHosts } from './two-hosts.ts';

withLab('bookworm', 'a node with TLS', (lab: () => Lab) => {
  let host: LabHost;
  let operator: Operator;
  const file = (name: string) => join(operator.home, name);

  // Not /tmp, because the broker may have a private /tmp.
  const directory = '/var/lib/rabbitmq';

  beforeAll(async () => {
    [host] = lastHosts(lab());
    await ensureAlone(host);
    operator = new Operator(lab(), { hosts: [host], api: { url: 'https://{host}:15671' } });
    await installMissing(['openssl'], () => {});
    // Self-signed certificates for a name other than the node's address.
    const subject = ['-subj', '/CN=broker.internal', '-addext', 'subjectAltName=DNS:broker.internal'];
    for (const name of ['broker', 'stranger']) {
      const files = ['-keyout', file(`${name}.key`), '-out', file(`${name}.pem`)];
      await run(['openssl', 'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-days', '3', ...subject, ...files]);
    }
    for (const ending of ['pem', 'key']) {
      const input = readFileSync(file(`broker.${ending}`), 'utf8');
      const write = 'cat > "$1" && chown rabbitmq "$1" && chmod 400 "$1"';
      outputOf(write, await host.run(['sh', '-c', write, 'sh', `${directory}/broker.${ending}`], { input }));
    }
    await speakTls(host, `${directory}/broker.pem`, `${directory}/broker.key`);
  });
  afterAll(async () => {
    await openToAll(host);
    await host.run(['rm', `${directory}/broker.pem`, `${directory}/broker.key`]);
    operator.leave();
  });

  const refused = async (argv: readonly string[], ...says: readonly (string | RegExp)[]) => {
    const said = await expectRefusal(operator, [...argv, 'list_vhosts'], 69, ...says);
    // A TLS failure must not cause a fallback to the node tool.
    expect(said).not.toMatch(/own rabbitmqctl/);
  };

  test('refuses an unknown CA and suggests --ca', async () => {
    await refused([], /signed by an unknown CA/, /--ca /);
  });

  test('refuses a certificate that the given CA did not sign', async () => {
    await refused(['--ca', file('stranger.pem')], /not signed by the CA in .*stranger\.pem/);
  });

  test('refuses a certificate for another name, and prints that name', async () => {
    await refused(['--ca', file('broker.pem')], /is for broker\.internal, not for/, /server_name = "broker\.internal"/);
  });

  test('connects with the right CA and server name', async () => {
    const ended = await operator.run('--ca', file('broker.pem'), '--server-name', 'broker.internal', 'list_vhosts');
    expect(ended).toEqual({ code: 0, stderr: '', stdout: 'Listing vhosts ...\nname\n/\n' });
  });

  test('suggests https for plain HTTP to the TLS port', async () => {
    const url = `http://${host.address}:15671`;
    await refused(['--url', url, '--api-only'], `https://${host.address}:15671`);
  });
});
