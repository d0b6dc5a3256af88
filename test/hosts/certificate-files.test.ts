import { expect, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf } from './states.ts';

const setUp = `cd /var/lib/rabbitmq
openssl req -x509 -newkey rsa:2048 -nodes -days 900 -subj /CN=broker -keyout key.pem -out ca.pem
cp ca.pem cert.pem; chown rabbitmq *.pem
cat >> /etc/rabbitmq/rabbitmq.conf <<END
listeners.ssl.default = 5671
ssl_options.cacertfile = $PWD/ca.pem
ssl_options.certfile = $PWD/cert.pem
ssl_options.keyfile = $PWD/key.pem
END`;

for (const suite of ['trixie', 'forky'])
  withLab(suite, "the broker's reports about its certificate file", (lab) => {
    test('a key beside the certificate is in order, and a file without a certificate is not', async ({
      onTestFinished,
    }) => {
      const host = lab().host(`${lab().prefix}1`);
      const operator = new Operator(lab(), { hosts: [host] });
      const sh = async (script: string) => outputOf(script, await host.run(['sh', '-ec', script]));
      onTestFinished(async () => {
        operator.leave();
        await host.reset();
        await sh('rm -f /var/lib/rabbitmq/*.pem');
      });
      await ensureAlone(host);
      await host.stopBroker();
      await sh(setUp);
      await host.startBroker();
      const findingsWith = async (files: string) => {
        await sh(`cd /var/lib/rabbitmq; cat ${files} > cert.pem`);
        const { findings } = JSON.parse((await operator.run('health', '--json')).stdout);
        return (findings as { check: string; message: string }[]).flatMap(({ check, message }) =>
          check === 'certificates' ? message : [],
        );
      };
      expect(await findingsWith('ca.pem key.pem')).toEqual([]);
      expect(await findingsWith('key.pem')).toContainEqual(expect.stringMatching(/cannot be used: .*PrivateKey/));
      expect(await findingsWith('/dev/null')).toContainEqual(expect.stringMatching(/cannot be used: .*any PEM entry/));
      expect(await operator.run('check_certificate_expiration')).toMatchObject({
        code: 69,
        stderr: expect.stringContaining('does not contain any PEM entry'),
      });
    });
  });
