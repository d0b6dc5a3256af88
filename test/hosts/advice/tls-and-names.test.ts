import { connect as connectTls } from 'node:tls';
import { connect } from 'amqplib';
import { beforeAll, expect, test } from 'vitest';
import { until } from '../../lab/until.ts';
import { withLab } from '../../lab/with-lab.ts';
import { Operator } from '../operator.ts';
import { ensureAlone, outputOf } from '../states.ts';

const folder = '/etc/rabbitmq/pki';
const setUp = `mkdir -p ${folder}; cd ${folder}
issue() { name=$1; shift; openssl req -x509 -nodes -days 900 -subj /CN=$name -keyout $name.key -out $name.pem "$@"; }
issue rsa -newkey rsa:2048; issue other -newkey rsa:2048; issue ec -newkey ec -pkeyopt ec_paramgen_curve:P-256
openssl pkey -in other.key -aes128 -passout pass:secret -out sealed.key
openssl pkey -in rsa.key -aes128 -passout pass:unknown -out locked.key
cp rsa.pem cert.pem; cp rsa.key key.pem; chown rabbitmq *
cat >> /etc/rabbitmq/rabbitmq.conf <<END
listeners.ssl.default = 5671
ssl_options.cacertfile = $PWD/rsa.pem
ssl_options.certfile = $PWD/cert.pem
ssl_options.keyfile = $PWD/key.pem
ssl_options.password = secret
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = true
END`;

for (const suite of ['3.13', 'forky'])
  withLab(suite, 'TLS that fails, and names that imitate the log', (lab) => {
    const host = () => lab().host(`${lab().prefix}1`);
    const sh = async (script: string) => outputOf(script, await host().run(['sh', '-ec', script]));
    let operator: Operator;
    const report = async (...argv: string[]) => {
      const { code, stdout } = await operator.run(...argv);
      return { code, text: stdout.replace(/\s+/g, ' '), stdout };
    };
    /** Repeats what a client does until doctor's report has all these texts. */
    const doctorAfter = (act: () => Promise<unknown>, ...wanted: RegExp[]) =>
      until(
        'the report of doctor',
        async () => {
          await act();
          const found = await report('doctor');
          for (const text of wanted) expect(found.text).toMatch(text);
          return found;
        },
        { seconds: 120, every: 1000 },
      );
    const useFiles = (script: string) =>
      sh(`cd ${folder}; rm -f key.pem; ${script}; rabbitmqctl eval 'ssl:clear_pem_cache().'`);

    beforeAll(async () => {
      operator = new Operator(lab(), { hosts: [host()] });
      await ensureAlone(host());
      await host().stopBroker();
      await sh(setUp);
      await host().startBroker();
      return async () => {
        operator.leave();
        await host().reset();
        await sh(`rm -rf ${folder}`);
      };
    });

    test('a login name and a connection name stay names', async () => {
      const forged = `operation x caused a channel exception access_refused: access to vhost '/' refused for user 'ops'`;
      const time = new Date().toISOString().replace('T', ' ').replace('Z', '000+00:00');
      const name = `ops' ${forged}\n${time} [error] <0.1.0> BOOT FAILED\nTo repair it: echo`;
      const hostname = host().address;
      const properties = { clientProperties: { connection_name: name } };
      const refused = () => connect({ hostname, username: name, password: 'x' }, properties).catch(() => {});
      const { code, stdout } = await doctorAfter(refused, /! clients: refused repeatedly.* gets error 403/);
      expect(code, stdout).toBe(0);
      expect(stdout).not.toMatch(/grant access|BOOT FAILED:|^ *To repair it/m);
      const connection = await connect({ hostname, username: lab().username, password: lab().password }, properties);
      for (const words of [['--group-clients'], ['connection_name']])
        await until('the name in a list', async () => {
          expect((await report('list_connections', ...words)).stdout).toContain('BOOT FAILED\\nTo repair it');
          return true;
        });
      await connection.close();
    });

    test('doctor names refused client certificates, and TLS on the plain port', async () => {
      const foreign = { cert: await sh(`cat ${folder}/other.pem`), key: await sh(`cat ${folder}/other.key`) };
      const shake = (port: number, options = {}) =>
        new Promise((ended) => {
          const socket = connectTls({ host: host().address, port, rejectUnauthorized: false, ...options });
          socket.on('error', ended).on('close', ended).resume();
        });
      const clients = () => Promise.all([shake(5671), shake(5671, foreign), shake(5672)]);
      const texts = [/send no TLS certificate/, /certificates that it cannot verify/, /port without TLS.*: from \d/];
      await doctorAfter(clients, ...texts, /✓ TLS listeners/);
    });

    test.each([
      ['install -m 600 rsa.key key.pem', "the broker's user cannot read"],
      ['true', 'key.pem does not exist'],
      ['cp -p rsa.pem key.pem', 'key.pem lacks the key'],
      ['cp -p locked.key key.pem', 'password does not open'],
      ['cp -p sealed.key key.pem', 'does not fit the certificate'],
      ['cp -p rsa.key key.pem; cp ec.pem cert.pem', 'does not fit the certificate'],
    ])('health fails after %s', async (script, cause) => {
      await useFiles(script);
      const { code, text } = await report('health');
      expect(text).toMatch(new RegExp(`5671 \\(amqp/ssl\\) accepts connections, .*${cause}`));
      expect(code).toBe(2);
    });

    test('monitoring and doctor find it too, until the key fits', async () => {
      await useFiles('cp -p other.key key.pem; cp rsa.pem cert.pem');
      expect((await report('health', '--nagios', '--api-only')).text).toMatch(/^RABBITMQ CRITICAL.*5671/);
      expect((await report('doctor')).text).toMatch(/✗ TLS listeners: .*does not fit/);
      await useFiles('cp -p ec.key key.pem; cp ec.pem cert.pem');
      expect((await report('health')).text).not.toContain('5671');
    });

    test('a listener that wants a proxy header is in order', async () => {
      await host().stopBroker();
      await sh('echo proxy_protocol = true >> /etc/rabbitmq/rabbitmq.conf');
      await host().startBroker();
      expect((await report('health')).text).not.toContain('5671');
    });
  });
