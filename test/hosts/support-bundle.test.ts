import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { run } from '../lab/child-process.ts';
import { withLab } from '../lab/with-lab.ts';
import { Operator } from './operator.ts';
import { outputOf } from './states.ts';
import { lastHosts } from './two-hosts.ts';

const planted = {
  setting: 'pl4nted-in-conf',
  comment: 'pl4nted-in-comment',
  environment: 'pl4nted-in-env',
  unknownName: 'pl4nted-under-any-name',
  ldap: 'pl4nted-without-key',
  uri: 'pl4nted-in-uri',
  key: 'MIIEvQIBADANBgkqhkiG9w0BAQEFAASCpl4nted',
};

withLab('trixie', 'support-bundle', (lab) => {
  test('has what each node gives, lists the rest, and has no secret', async ({ onTestFinished }) => {
    const [host] = lastHosts(lab());
    const sh = async (script: string) => outputOf(script, await host.run(['sh', '-ec', script]));
    const operator = new Operator(lab(), { hosts: [host] });
    const log = `/var/log/rabbitmq/${host.node}.log`;
    onTestFinished(async () => {
      operator.leave();
      await sh(`rm -f /etc/rabbitmq/conf.d/planted.conf /etc/rabbitmq/advanced.config ${log}.7
sed -i /PLANTED/d /etc/rabbitmq/rabbitmq-env.conf; sed -i /planted-line/d ${log}`);
    });
    const cookie = (await sh('cat /var/lib/rabbitmq/.erlang.cookie')).trim();
    await sh(`mkdir -p /etc/rabbitmq/conf.d; cd /etc/rabbitmq
printf '%s\\n' 'default_users.my-app.password = ${planted.setting}' '# was: ${planted.comment}' 'heartbeat = 17' > conf.d/planted.conf
echo 'PLANTED_TOKEN="${planted.environment}"' >> rabbitmq-env.conf
echo 'export PLANTED_LOGIN=${planted.unknownName}' >> rabbitmq-env.conf
echo 'PLANTED_PW=rabbitmq' >> rabbitmq-env.conf
echo '[{rabbitmq_auth_backend_ldap, [{other_bind, {"cn=admin", "${planted.ldap}"}}]}].' > advanced.config
chmod 644 conf.d/planted.conf advanced.config rabbitmq-env.conf
echo '2020-01-01 10:00:00.000000+00:00 [info] <0.1.0> long ago' > ${log}.7
for line in 'uri amqp://ann:${planted.uri}@old/' 'cookie ${cookie}' 'value ${planted.setting} ${planted.environment} ${lab().password}' \\
  '-----BEGIN PRIVATE KEY-----' ${planted.key} '-----END PRIVATE KEY-----' 'the end'; do
  echo "$(date '+%F %T.000000%:z') [error] <0.1.0> planted-line $line" >> ${log}
done`);

    const file = join(operator.home, 'support.tar.gz');
    const { code, stdout, stderr } = await operator.run('support-bundle', file, '--output', 'json');
    expect(code, stderr).toBe(0);
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await run(['tar', '-xzf', file, '-C', operator.home]);
    const read = (path: string) => readFileSync(join(operator.home, 'rabbitctl-support', path), 'utf8');
    const ofNode = (path: string) => read(`nodes/${host.node}/${path}`);
    expect(JSON.parse(read('manifest.json')).files).toEqual(JSON.parse(stdout).files);
    expect(JSON.parse(read('health.json')).nodes).toContainEqual(expect.objectContaining({ name: host.node }));
    expect(read('doctor.txt')).toContain('rabbitmq-server is active');
    expect(JSON.parse(ofNode('status.json'))).toMatchObject({ name: host.node, running: true });
    expect(ofNode('versions.txt')).toContain(lab().version);
    expect(ofNode('config/etc/rabbitmq/conf.d/planted.conf')).toBe(
      'default_users.my-app.password = ***\nheartbeat = 17\n',
    );
    expect(ofNode('config/etc/rabbitmq/advanced.config')).toContain('other_bind');
    expect(ofNode('log.txt')).toContain('planted-line the end');
    expect(ofNode('log.txt')).not.toContain('long ago');
    const everything = await run(['tar', '-xzOf', file]);
    expect([...Object.values(planted), cookie, lab().password].filter((secret) => everything.includes(secret))).toEqual(
      [],
    );
    expect(ofNode('config/etc/rabbitmq/rabbitmq-env.conf')).toContain('export PLANTED_LOGIN=***\nPLANTED_PW=***\n');
    expect(everything).not.toContain('/var/lib/***');
    expect(stderr).toContain('also an ordinary word');
    expect(everything).not.toMatch(/cookie hash *: *\w/);

    const withoutSsh = await operator.run('support-bundle', join(operator.home, 'http.tar.gz'), '--api-only');
    expect(withoutSsh).toMatchObject({
      code: 0,
      stdout: expect.stringContaining(`${host.node}, versions, configuration and log:`),
    });
    expect(await operator.run('support-bundle', file)).toMatchObject({
      stderr: expect.stringContaining('cannot be written'),
    });
  });
});
