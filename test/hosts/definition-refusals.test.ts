import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { getOverview } from '../../src/api/overview.ts';
import { findObstacles } from '../../src/definitions/import-obstacles.ts';
import { fetchBroker, fetchImportTarget } from '../../src/definitions/import-preview.ts';
import { parseDefinitions } from '../../src/definitions/read-definitions.ts';
import { hasFeature } from '../../src/versions/capabilities.ts';
import { api } from '../api/servers.ts';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { recorded } from '../parity/recorded.ts';
import { runsTier } from '../runner/tiers.ts';
import { type AsAdministrator, asAdministrator } from './as-administrator.ts';
import { type Case, keyCases, linkCases, objectOf, ruleCases } from './definition-cases.ts';
import { Operator } from './operator.ts';
import { ensureAlone, outputOf } from './states.ts';

const vhost = 'refusals';

for (const suite of ['bullseye', 'bookworm', 'trixie', 'forky'])
  withLab(suite, 'a dry run and its import', (lab) =>
    dryRunAndImport(lab, suite === 'trixie' || runsTier('all') || 'RABBITCTL_SUITE' in process.env),
  );

function dryRunAndImport(lab: () => Lab, withCommands: boolean): void {
  let host: LabHost;
  let http: AsAdministrator;
  let operator: Operator;

  beforeAll(async () => {
    host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    http = asAdministrator(lab(), host);
    operator = new Operator(lab(), { hosts: [host] });
    await http('PUT', `vhosts/${vhost}`, {});
  });
  afterAll(async () => {
    operator?.leave();
    for (const kind of ['vhosts', 'users']) {
      for (const { name } of (await http('GET', kind)) as { name: string }[])
        if (name.startsWith(vhost)) await http('DELETE', `${kind}/${name}`);
    }
  });

  const serverHas = async (feature: Parameters<typeof hasFeature>[1]) =>
    hasFeature(((await http('GET', 'overview')) as { rabbitmq_version: string }).rabbitmq_version, feature);

  async function wrongPredictions(cases: readonly Case[], prefix: string): Promise<readonly string[]> {
    const client = api({ url: `http://${host.address}:15672`, password: async () => lab().password });
    const { rabbitmq_version: version = '' } = await getOverview(client);
    await expect.poll(async () => (await fetchBroker(client, version)).plugins, { timeout: 60_000 }).toBeDefined();
    const broker = await fetchBroker(client, version);
    const wrong: string[] = [];
    for (const [number, row] of cases.entries()) {
      const body = { [row[0]]: [objectOf(row, vhost, `${vhost}-${prefix}${number}`)] };
      const { objects } = parseDefinitions(JSON.stringify(body), 'case');
      const { refused, skipped, uncertain } = findObstacles(await fetchImportTarget(client, objects), objects, broker);
      const predicted = refused.length > 0 ? 'refused' : skipped.length > 0 ? 'skipped' : 'imported';
      const actual = await http('POST', 'definitions', body).then(
        async () => (objects.indexIn(await fetchImportTarget(client, objects), 0) === -1 ? 'skipped' : 'imported'),
        (error: Error) => `refused: ${error.message}`,
      );
      // rabbitctl does not predict which names a later patch knows.
      if (version !== recorded(lab().suite).version && predicted === 'imported' && uncertain.length > 0) continue;
      if (!actual.startsWith(predicted)) wrong.push(`${JSON.stringify(row)}: not ${predicted}, but ${actual}`);
    }
    return wrong;
  }

  test('every rule predicts what the broker does', async () => {
    expect(await wrongPredictions(ruleCases, 'rule')).toEqual([]);
  });

  test.runIf(runsTier('all'))('every policy key and queue argument is predicted', { timeout: 900_000 }, async () => {
    expect(await wrongPredictions(keyCases, 'key')).toEqual([]);
  });

  if (!withCommands) return;

  const saved = (definitions: unknown): string => {
    const file = join(operator.home, 'definitions.json');
    writeFileSync(file, JSON.stringify(definitions));
    return file;
  };
  const importing = (...words: readonly string[]) => operator.run('import_definitions', ...words);
  const queue = (place: string, name = 'orders') => objectOf(['queues', {}], place, name);

  test('the dry run and the import name a missing user, and the import lists what is missing', async () => {
    const name = `${vhost}-half`;
    const permission = objectOf(['permissions', { user: 'ghost' }], name, '');
    const file = saved({ vhosts: [{ name }], permissions: [permission], queues: [queue(name)] });
    const reason = 'user "ghost" does not exist';
    expect(await importing(file, '--dry-run')).toMatchObject({ code: 69, stdout: expect.stringContaining(reason) });
    const { code, stderr } = await importing(file, '--json');
    expect({ code, ...JSON.parse(stderr) }).toMatchObject({
      code: 69,
      message: reason,
      present: [`virtual host ${name}`],
      missing: [`permission ghost in ${name}`, `queue orders in ${name}`],
    });
  });

  test('imports a virtual host export into the -p virtual host, or else the one in the file', async () => {
    const [from, to] = [`${vhost}-from`, `${vhost}-to`];
    const policies = [objectOf(['policies', {}], from, 'short')];
    await http('POST', 'definitions', { vhosts: [{ name: from }], queues: [queue(from)], policies });
    const file = saved(await http('GET', `definitions/${from}`));
    expect(await importing(file, '-p', to, '--dry-run')).toMatchObject({ code: 0 });
    await expect(http('GET', `vhosts/${to}`)).rejects.toThrow('404');
    expect(await importing(file, '-p', to, '--verify')).toMatchObject({ code: 0 });
    expect(await http('GET', `policies/${to}`)).toMatchObject([{ name: 'short' }]);
    await http('DELETE', `queues/${from}/orders`);
    expect((await importing(file, '--dry-run')).stdout).toMatch(new RegExp(`\\+ queue orders in ${from}\n1 to add`));
    expect(await importing(file)).toMatchObject({ code: 0 });
    expect(await operator.run('diff-definitions', file)).toMatchObject({ code: 0, stdout: '' });
  });

  test('verifies an internal exchange without permissions; dry run and import obey a queue limit', async () => {
    const name = `${vhost}-full`;
    const exchanges = [objectOf(['exchanges', { internal: true }], name, 'inner')];
    expect(await importing(saved({ vhosts: [{ name }], exchanges }), '--verify')).toMatchObject({
      code: 0,
      stderr: '',
    });
    await http('PUT', `vhost-limits/${name}/max-queues`, { value: 1 });
    const file = saved({ queues: [queue(name, 'one'), queue(name, 'two')] });
    expect([(await importing(file, '--dry-run')).code, (await importing(file)).code]).toEqual([69, 69]);
  });

  test.runIf(runsTier('all'))(
    'a backup has internal exchanges, and restores an operator policy beside a quorum queue',
    async () => {
      const name = `${vhost}-restored`;
      const queues = [objectOf(['queues', { arguments: { 'x-queue-type': 'quorum' } }], name, 'orders')];
      const exchanges = [objectOf(['exchanges', { internal: true }], name, 'inner')];
      await http('POST', 'definitions', { vhosts: [{ name }], queues, exchanges });
      await http('PUT', `operator-policies/${name}/cap`, { pattern: '', definition: { 'max-length': 5 } });
      // The cases above leave objects that no import accepts.
      await http('DELETE', `vhosts/${vhost}`);
      await http('PUT', `vhosts/${vhost}`, {});
      const backup = join(operator.home, 'backup');
      outputOf('backup', await operator.run('backup', backup, '--yes'));
      await http('DELETE', `exchanges/${name}/inner`);
      await http('DELETE', `operator-policies/${name}/cap`);
      expect((await operator.run('diff-definitions', backup)).stdout).toContain('inner');
      outputOf('restore', await operator.run('restore', backup, '--definitions', '--yes'));
      expect(await http('GET', `exchanges/${name}/inner`)).toMatchObject({ internal: true });
      expect(await http('GET', `operator-policies/${name}`)).toMatchObject([{ definition: { 'max-length': 5 } }]);
      await http('PUT', `policies/${name}/later`, { pattern: '', definition: { 'max-length': 9 } });
    },
  );

  test.runIf(runsTier('all'))('the values of shovels and upstreams are predicted', async ({ onTestFinished }) => {
    const plugins = async (action: string) =>
      outputOf(
        action,
        await operator.run('-n', host.node, 'plugins', action, 'rabbitmq_shovel', 'rabbitmq_federation'),
      );
    await plugins('enable');
    onTestFinished(async () => {
      await http('DELETE', `vhosts/${vhost}`);
      await plugins('disable');
    });
    await expect
      .poll(async () => JSON.stringify(await http('GET', 'nodes?columns=enabled_plugins')), { timeout: 60_000 })
      .toContain('shovel');
    expect(await wrongPredictions(linkCases, 'link')).toEqual([]);
  });

  test.runIf(runsTier('all')).each([7, 9, 11, 18])('the dry run and the import agree on %i MB', async (megabytes) => {
    const file = saved({ queues: [], padding: 'x'.repeat(megabytes * 1e6) });
    // The limit is 10 MB. A server that counts it in bits accepts only its first read, of 8 MB.
    const code = megabytes < ((await serverHas('import_limit_in_bits')) ? 8 : 10) ? 0 : 69;
    expect(await importing(file, '--dry-run')).toMatchObject({ code });
    expect(await importing(file)).toMatchObject({ code });
  });

  test.each([
    ['set_policy', 'tried', '^none$', '{"expires":1}'],
    ['delete_exchange', 'amq.direct'],
  ])('the dry run of %s reports no result', async (...words) => {
    expect(await operator.run(...words, '--dry-run', '-o', 'json')).toMatchObject({ code: 0, stdout: '' });
  });

  test.each([
    ['set_policy', `${vhost}-policies`, '{"ha-mode":"all"}', 69],
    ['set_policy', 'absent', '{"expires":1}', 65],
    ['set_operator_policy', `${vhost}-policies`, '{"queue-mode":"lazy"}', 69],
  ])('%s -p %s %s has the exit code of its dry run', async (command, place, definition, refusal) => {
    // On 3.8.9, the imported operator policies above make every policy change in their virtual host fail.
    await http('PUT', `vhosts/${vhost}-policies`, {});
    const words = [command, '-p', place, 'tried', '^none$', definition];
    const before = await http('GET', 'policies');
    const code = definition.includes('ha-mode') && (await serverHas('mirrored_queues')) ? 0 : refusal;
    expect(await operator.run(...words, '--dry-run')).toMatchObject({ code });
    expect(await http('GET', 'policies')).toEqual(before);
    expect(await operator.run(...words)).toMatchObject({ code });
  });
}
