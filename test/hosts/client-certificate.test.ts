import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { makeAuthority, makeCertificate } from '../lab/certificates.ts';
import { installMissing } from '../lab/debian-packages.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { openToAll, speakTls } from './management-port.ts';
import { Operator } from './operator.ts';
import { expectRefusal } from './refusals.ts';
import { ensureAlone, outputOf } from './states.ts';

/** Not /tmp, because the broker may have a private /tmp. */
const onHost = '/var/lib/rabbitmq';
const listed = { code: 0, stderr: '', stdout: 'Listing vhosts ...\nname\n/\n' };

withLab('trixie', 'a node that requires a client certificate', (lab: () => Lab) => {
  let host: LabHost;
  const operators: Operator[] = [];
  const ours: string[] = [];
  /** Returns the path of a PEM file. The node trusts the CA `known` but not the CA `stranger`. */
  const file = (authority: 'known' | 'stranger', name: string) => join(operators[0]?.home ?? '', authority, name);
  const operator = (api: Readonly<Record<string, string>> = {}): Operator => {
    const trusted = ours.length === 0 ? {} : { ca: file('known', 'ca.pem') };
    const made = new Operator(lab(), { hosts: [host], api: { url: 'https://{host}:15671', ...trusted, ...api } });
    operators.push(made);
    return made;
  };
  const clientOf = (authority: 'known' | 'stranger') => ({
    ...{ cert: file(authority, 'client.pem'), key: file(authority, 'client.key') },
  });
  const listVhosts = ['--api-only', 'list_vhosts'];

  beforeAll(async () => {
    const last = lab().hosts.at(-1);
    if (last === undefined) throw new Error('a lab has a host');
    host = last;
    await ensureAlone(host);
    const { home } = operator();
    await installMissing(['openssl'], () => {});
    for (const authority of ['known', 'stranger']) {
      const directory = join(home, authority);
      mkdirSync(directory);
      await makeAuthority(directory, authority);
      await makeCertificate(directory, 'client', 'DNS:client');
    }
    await makeCertificate(join(home, 'known'), 'broker', `DNS:${host.name}, IP:${host.address}`);
    ours.push('broker.pem', 'broker.key', 'ca.pem');
    for (const name of ours) {
      const write = 'cat > "$1" && chown rabbitmq "$1" && chmod 400 "$1"';
      const argv = ['sh', '-c', write, 'sh', `${onHost}/${name}`];
      outputOf(write, await host.run(argv, { input: readFileSync(file('known', name), 'utf8') }));
    }
  });
  afterAll(async () => {
    await openToAll(host);
    await host.run(['rm', '-f', ...ours.map((name) => `${onHost}/${name}`)]);
    for (const one of operators) one.leave();
  });

  const speak = (version: string) =>
    speakTls(host, `${onHost}/broker.pem`, `${onHost}/broker.key`, [
      `{cacertfile, "${onHost}/ca.pem"}`,
      '{verify, verify_peer}',
      '{fail_if_no_peer_cert, true}',
      `{versions, ['${version}']}`,
    ]);

  describe.each(['tlsv1.2', 'tlsv1.3'])('with only %s', (version) => {
    beforeAll(() => speak(version));

    test('logs in with a certificate and key from the config file or from options', async () => {
      expect(await operator(clientOf('known')).run(...listVhosts)).toEqual(listed);
      const { cert, key } = clientOf('known');
      expect(await operator().run('--cert', cert, '--key', key, ...listVhosts)).toEqual(listed);
    });

    test('adds and deletes a virtual host', async () => {
      const withCertificate = operator(clientOf('known'));
      for (const command of ['add_vhost', 'delete_vhost'])
        expect(await withCertificate.run('--api-only', command, `behind ${version}`)).toMatchObject({ code: 0 });
    });

    test('explains how to specify a missing certificate', async () => {
      await expectRefusal(operator(), listVhosts, 69, `${host.address}:15671`, 'cert = "cert.pem" and key = "key.pem"');
    });

    test('does not fall back to the node tool without a certificate', async () => {
      expect(await expectRefusal(operator(), ['list_vhosts'], 69, 'client certificate')).not.toMatch(/own rabbitmqctl/);
    });

    test('names a refused certificate from an unknown CA', async () => {
      const { cert } = clientOf('stranger');
      await expectRefusal(operator(clientOf('stranger')), listVhosts, 69, `${host.address}:15671`, cert);
    });

    test('reports a mismatched key as a configuration error', async () => {
      const mixed = { ...clientOf('known'), key: file('stranger', 'client.key') };
      await expectRefusal(operator(mixed), listVhosts, 78, 'must be matching PEM files');
    });

    test('--debug does not show the key', async () => {
      const { code, stderr } = await operator(clientOf('known')).run('--debug', ...listVhosts);
      expect({ code, stderr }).toEqual({ code: 0, stderr: expect.not.stringContaining('PRIVATE KEY') });
    });
  });

  describe('with only TLS 1.2, when rabbitctl requires 1.3', () => {
    beforeAll(() => speak('tlsv1.2'));
    const says = ['does not support TLSv1.3 or later', 'tls_min_version = "TLSv1.2" allows the older version'];

    test('refuses to connect, with the minimum set in the config file or the environment', async () => {
      await expectRefusal(operator({ ...clientOf('known'), tls_min_version: 'TLSv1.3' }), listVhosts, 69, ...says);
      const { code, stdout, stderr } = await operator(clientOf('known')).runAs(
        { env: { RABBITCTL_TLS_MIN_VERSION: 'TLSv1.3' } },
        ...listVhosts,
      );
      expect({ code, stdout, stderr }).toEqual({
        code: 69,
        stdout: '',
        stderr: expect.stringContaining(says[0] ?? ''),
      });
    });
  });

  describe('with only TLS 1.3, when rabbitctl requires 1.3', () => {
    beforeAll(() => speak('tlsv1.3'));

    test('connects', async () => {
      const minimum = { ...clientOf('known'), tls_min_version: 'TLSv1.3' };
      expect(await operator(minimum).run(...listVhosts)).toEqual(listed);
    });
  });
});
