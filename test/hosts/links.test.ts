import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { until } from '../lab/until.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { writeConfig } from './config-file.ts';
import { pluginBench, publishKey, takeAll } from './plugin-bench.ts';
import { ensureAlone, outputOf } from './states.ts';

const password = 'SEC p@ss:/?#%"\\$&+é€ RET';
/** Matches parts of the password, as text or as a list of bytes. */
const leak = /SEC|RET|83,\s*69,\s*67/;

for (const suite of runsTier('all') ? ['bullseye', 'bookworm', 'trixie', 'forky'] : ['trixie'])
  withLab(suite, 'shovels and upstreams', (lab) => {
    // A backup needs every member, and the operator knows only the first host.
    beforeAll(() => ensureAlone(...lab().hosts.slice(0, 1)));
    const bench = pluginBench(lab, () => ['rabbitmq_shovel', 'rabbitmq_federation'], ['near', 'far']);
    const far = () => `amqp://mover@${bench.host.address}/far`;
    const run = async (line: string, input = '', ...more: string[]) => {
      const argv = ['-p', 'near', '--debug', '--print-stacktrace', ...line.split(' '), ...more];
      const ran = await bench.operator.runAs({ input }, ...argv);
      expect(ran.stdout + ran.stderr).not.toMatch(leak);
      return ran;
    };
    const succeed = async (...call: Parameters<typeof run>) => {
      const ran = await run(...call);
      expect(ran.code, ran.stderr).toBe(0);
      return ran;
    };
    const expectFlow = async (exchange: string, key: string, queue: string) => {
      await until(`a route for ${key}`, () => publishKey(bench, exchange, key));
      expect(await until(`a message in ${queue}`, async () => (await takeAll(bench, queue))[0])).toBe(key);
    };
    const withoutHttp = () => {
      const file = join(bench.operator.home, 'without-http.toml');
      writeConfig(file, lab(), { hosts: [bench.host], api: { url: 'http://{host}:1' } });
      return `--config ${file}`;
    };

    beforeAll(async () => {
      await bench.ask('PUT', 'users/mover', { password, tags: '' });
      await bench.ask('PUT', 'permissions/far/mover', { configure: '.*', write: '.*', read: '.*' });
    });
    afterAll(async () => {
      for (const { component, vhost, name } of (await bench.ask('GET', 'parameters')) as Record<string, string>[])
        if (vhost === 'near') await bench.ask('DELETE', `parameters/${component}/near/${name}`);
      await bench.ask('DELETE', 'users/mover');
    });

    test('a shovel moves messages, and changes only with --replace', async () => {
      const line = `declare_shovel out --source-queue out --destination-uri ${far()} --destination-password-file - --destination-queue`;
      await succeed(`${line} first`, password);
      await expectFlow('near/amq.default', 'out', 'far/first');
      expect((await succeed(`${line} first`, password)).stderr).not.toContain('PUT');
      expect(await run(`${line} second`, password)).toMatchObject({
        code: 65,
        stderr: expect.stringContaining('settings: dest-queue'),
      });
      expect((await succeed(`${line} second --if-not-exists`, password)).stderr).not.toContain('PUT');
      await succeed(`${line} second --replace`, password);
      await until('the new shovel', () => bench.ask('GET', 'queues/far/second'));
      await expectFlow('near/amq.default', 'out', 'far/second');
    });

    test('an upstream feeds a federated exchange', async () => {
      const file = join(bench.operator.home, 'password');
      writeFileSync(file, `${password}\r\n`, { mode: 0o600 });
      await succeed(
        `declare_upstream far --uri ${far()},${far()} --upstream-password-file ${file} --exchange amq.direct --max-hops 2 --expires 1h --message-ttl 10m --prefetch 5 --reconnect-delay 1s --trust-user-id`,
      );
      await bench.ask('PUT', 'exchanges/near/news', { type: 'direct', durable: true });
      await bench.ask('PUT', 'queues/near/inbox', { durable: true });
      await bench.ask('POST', 'bindings/near/e/news/q/inbox', { routing_key: 'hello' });
      await bench.ask('PUT', 'policies/near/far', { pattern: '^news$', definition: { 'federation-upstream': 'far' } });
      await expectFlow('far/amq.direct', 'hello', 'near/inbox');
    });

    test('a plan blocks until the link keeps its queue, and the remedy keeps the password', async () => {
      const plan = async () => (await bench.operator.run('-n', bench.host.node, 'stop-cluster', 'plan')).stdout;
      const remedy = 'declare_upstream -p near --resource-cleanup-mode never far';
      expect(await plan()).toContain(remedy);
      outputOf('remedy', await bench.operator.run('-n', bench.host.node, ...remedy.split(' ')));
      expect(await plan()).not.toContain('declare_upstream');
      await expectFlow('far/amq.direct', 'hello', 'near/inbox');
    });

    test.runIf(runsTier('all'))('a backup is restored while the federation link runs', async () => {
      const backup = join(bench.operator.home, 'backup');
      const { operator, host } = bench;
      outputOf('backup', await operator.run('-n', host.node, 'backup', backup));
      expect(readFileSync(join(backup, 'definitions.json'), 'utf8')).toContain('federation: amq.direct -> ');
      await bench.ask('DELETE', 'queues/near/inbox');
      outputOf('restore', await operator.run('-n', host.node, 'restore', backup, '--definitions', '--yes'));
      await expectFlow('far/amq.direct', 'hello', 'near/inbox');
    });

    test.runIf(runsTier('all'))('a shovel between exchanges takes every option', async () => {
      await bench.ask('PUT', 'queues/far/copies', { durable: true });
      await bench.ask('POST', 'bindings/far/e/amq.direct/q/copies', { routing_key: 'copy' });
      const end = (role: string, exchange: string, key: string) =>
        `--${role}-uri ${far()} --${role}-password-file - --${role}-exchange ${exchange} --${role}-routing-key ${key}`;
      await succeed(
        `declare_shovel copy ${end('source', 'amq.topic', '#')} ${end('destination', 'amq.direct', 'copy')} --prefetch 5 --reconnect-delay 1s --delete-after 9 --add-forward-headers`,
        `${password}\n${password}\n`,
      );
      await expectFlow('far/amq.topic', 'any', 'far/copies');
    });

    for (const route of runsTier('all') ? ['http', 'tool'] : ['http']) {
      const set = () => `${route === 'tool' ? `${withoutHttp()} ` : ''}set_parameter shovel ${route}`;

      test(`set_parameter reads stdin (${route})`, async () => {
        const uri = far().replace('@', `:${encodeURIComponent(password)}@`);
        const value = { 'src-uri': 'amqp:///near', 'src-queue': route, 'dest-uri': uri, 'dest-queue': route };
        await succeed(`${set()} -`, JSON.stringify(value, null, 2));
        await expectFlow('near/amq.default', route, `far/${route}`);
      });

      test(`set_parameter hides passwords in refusals (${route})`, async () => {
        const uris = ['amqp://u:SEC/RET@h', 'amqp://u:SEC" \nRET@h/a/b', 'u:SECRET@h', 'amqps://h/a/b?password=SECRET'];
        for (const value of [
          { 'src-uri': uris[0], 'dest-uri': uris[1], url: uris, password: 'SECRET' },
          { 'src-uri': uris[2], 'dest-uri': uris[3] },
        ]) {
          expect((await run(set(), '', JSON.stringify(value))).stderr).toContain('Validation failed');
          const { code, stderr } = await run(`${set()} -`, JSON.stringify(value));
          expect({ code, stderr }).toEqual({ code: 69, stderr: expect.stringContaining('Validation failed') });
          expect(stderr).not.toMatch(/rabbitmqctl .*(set_parameter|base64)/);
        }
        expect((await run(set(), '', '{"src-uri":"amqp://u:SEC€RET@h/a/b","url":"amqp://u:SEC€RET@h"}')).code).toBe(69);
      });
    }
  });
