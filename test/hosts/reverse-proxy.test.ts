import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { deadPort } from '../cluster/fake-broker.ts';
import { installWithoutStarting } from '../lab/debian-packages.ts';
import { reportToStderr } from '../lab/report.ts';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import { Operator } from './operator.ts';

type Server = 'nginx' | 'Apache';

withLab('trixie', 'the API behind a reverse proxy', (lab) => {
  const host = () => lab().host(`${lab().prefix}1`);
  const ask: AsAdministrator = (...request) => asAdministrator(lab(), host())(...request);
  const vhosts = ['proxied', '%2Fproxied'];

  beforeAll(async () => {
    await installWithoutStarting(['nginx', 'apache2-bin'], 'nginx', reportToStderr);
    for (const vhost of vhosts) await ask('PUT', `vhosts/${vhost}`, {});
    await ask('PUT', 'queues/proxied/elsewhere', { durable: true });
  });
  afterAll(async () => {
    for (const vhost of vhosts) await ask('DELETE', `vhosts/${vhost}`);
  });

  /** Starts a proxy for one test, and returns a function that runs rabbitctl through it. */
  async function proxy(server: Server, prefix: string, settings: string) {
    const port = await deadPort();
    const url = `http://127.0.0.1:${port}${prefix}`;
    const operator = new Operator(lab(), { hosts: [host()], api: { url } });
    const { home } = operator;
    const [file, rules] = [join(home, 'proxy.conf'), settings.replace(/NODE(_IP)?/g, host().address)];
    const modules = ['mpm_event', 'authz_core', 'proxy', 'proxy_http'];
    writeFileSync(
      file,
      server === 'nginx'
        ? `daemon off; pid ${home}/pid; error_log stderr; events {}
           http { access_log off; server { listen 127.0.0.1:${port}; location ${prefix}/ { ${rules} } } }`
        : [
            ...modules.map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`),
            ...[
              `PidFile ${home}/pid`,
              `ErrorLog ${home}/log`,
              'User www-data',
              'Group www-data',
              'ServerName localhost',
            ],
            ...[`Listen 127.0.0.1:${port}`, '<VirtualHost *>', rules, '</VirtualHost>\n'],
          ].join('\n'),
    );
    // Apache signals its whole process group when it stops.
    const child =
      server === 'nginx'
        ? spawn('nginx', ['-c', file], { stdio: 'inherit' })
        : spawn('apache2', ['-X', '-d', home, '-f', file], { stdio: 'inherit', detached: true });
    const ended = once(child, 'exit');
    onTestFinished(async () => {
      child.kill(server === 'nginx' ? 'SIGTERM' : 'SIGKILL');
      await ended;
      operator.leave();
    });
    await until(`${server} to listen`, () => fetch(`${url}/`, { method: 'HEAD' }), { seconds: 30 });
    return (...argv: readonly string[]) => operator.run('--api-only', ...argv);
  }

  test.each<[Server, string, string]>([
    ['nginx', '/rabbitmq', 'proxy_pass http://NODE:15672/;'],
    ['nginx', '', 'rewrite ^/(.*) /$1 break; proxy_pass http://NODE:15672;'],
    ['Apache', '/rabbitmq', 'ProxyPass /rabbitmq/ http://NODE:15672/'],
    ['Apache', '', 'AllowEncodedSlashes On\nProxyPass / http://NODE:15672/'],
  ])('%s at "%s" with %j is refused, and the advised settings work', async (server, prefix, settings) => {
    const broken = await proxy(server, prefix, settings);
    let message = '';
    for (const line of ['list_queues', 'delete_queue q --if-exists', 'add_vhost /proxied', 'delete_vhost /proxied']) {
      const { code, stdout, stderr } = await broken(...line.split(' '));
      expect([code, stderr], line).toEqual([69, expect.stringMatching(/the proxy at .*%2F/)]);
      expect(stdout).not.toContain('elsewhere');
      message = stderr;
    }
    expect(await broken('doctor')).toMatchObject({ code: 69, stdout: expect.stringContaining('nocanon') });
    expect((await broken('-s', 'list_queues', '-p', 'proxied', 'name')).stdout).toBe('elsewhere\n');

    const advised = new RegExp(`${server}, .*\n((?: {4}.*\n)+)`).exec(message)?.[1] ?? '';
    await expectWorking(await proxy(server, prefix, advised));
  });

  async function expectWorking(run: Operator['run']): Promise<void> {
    const name = 'a/b ü%?#';
    expect(await run('declare_queue', name, '-p', '/proxied')).toMatchObject({ code: 0 });
    expect((await run('-s', 'list_queues', '-p', '/proxied', 'name')).stdout).toBe(`${name}\n`);
    await ask('DELETE', `queues/%2Fproxied/${encodeURIComponent(name)}`);
    expect(await run('doctor')).toMatchObject({ code: 0 });
  }
});
