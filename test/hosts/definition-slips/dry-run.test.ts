import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { getOverview } from '../../../src/api/overview.ts';
import { findObstacles } from '../../../src/definitions/import-obstacles.ts';
import { fetchBroker, fetchImportTarget } from '../../../src/definitions/import-preview.ts';
import { loadDefinitions, parseDefinitions, textSource } from '../../../src/definitions/read-definitions.ts';
import { api } from '../../api/servers.ts';
import { seeded } from '../../helpers/properties.ts';
import type { Lab } from '../../lab/lab.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { ensureAlone, toolSays } from '../states.ts';
import { allSlips, type Slip, sceneOf } from './slips.ts';

for (const suite of ['3.13', '4.2', 'forky']) withLab(suite, 'definitions with a slip', slipTests);

const vhost = 'slips';

function slipTests(lab: () => Lab): void {
  async function connect() {
    const host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    const client = api({ url: `http://${host.address}:15672`, password: async () => lab().password });
    return { host, client, http: asAdministrator(lab(), host) };
  }

  test('the exports of a real node have no unknown name', async () => {
    const { host, http } = await connect();
    await http('POST', 'definitions', sceneOf(vhost));
    for (const [number, slip] of allSlips(vhost).entries())
      if (slip.title.endsWith('as it is')) await http('POST', 'definitions', slip.file(`${vhost}-valid-${number}`));
    const exports = [
      JSON.stringify(await http('GET', 'definitions')),
      JSON.stringify(await http('GET', `definitions/${vhost}`)),
      await toolSays(host, '-q', 'export_definitions', '-'),
    ];
    for (const text of exports) expect((await loadDefinitions(textSource('export', text))).unknownNames).toEqual([]);
  });

  test('the dry run has the verdict of the import', { timeout: 1_800_000 }, async ({ onTestFinished }) => {
    const { host, client, http } = await connect();
    // The server can store objects that break its export, and that it cannot delete.
    onTestFinished(() => host.reset());
    const { rabbitmq_version: version = '' } = await getOverview(client);
    await expect.poll(async () => (await fetchBroker(client, version)).plugins, { timeout: 60_000 }).toBeDefined();
    const broker = await fetchBroker(client, version);
    const slips = allSlips(vhost);
    const count = Math.min(slips.length, 200 * Number(process.env.RABBITCTL_SCHEDULES ?? 1));
    const [chosen = []] = await fc.sample(
      fc.subarray([...slips.keys()], { minLength: count, maxLength: count }),
      seeded(1),
    );
    const wrong: string[] = [];
    let unsure = 0;
    const exported = async (kind: string) =>
      ((await http('GET', 'definitions')) as Record<string, object[]>)[kind]?.map((one) => JSON.stringify(one)) ?? [];
    let current = slips;
    const moveOn = async (number: number) => {
      current = allSlips(`${vhost}-scene${number}`);
      await http('POST', 'definitions', sceneOf(`${vhost}-scene${number}`));
    };
    await moveOn(-1);
    for (const number of chosen) {
      const { title, kind, file } = current[number] as Slip;
      const body = file(`${vhost}-${number}`);
      const { objects } = parseDefinitions(JSON.stringify(body), 'slip');
      const { refused, skipped, uncertain } = findObstacles(await fetchImportTarget(client, objects), objects, broker);
      const predicted = refused.length > 0 ? 'refused' : skipped.length > 0 ? 'skipped' : 'imported';
      if (predicted === 'imported' && uncertain.length > 0) {
        unsure++;
        continue;
      }
      const before = await exported(kind);
      const actual = await http('POST', 'definitions', body).then(
        async () => {
          // The export can omit an internal exchange.
          const isFound = objects.indexIn(await fetchImportTarget(client, objects), objects.size - 1) !== -1;
          const isNew = (await exported(kind)).some((one) => !before.includes(one));
          return isNew || (kind === 'exchanges' && isFound) ? 'imported' : 'skipped';
        },
        (error: Error) => `refused: ${error.message}`,
      );
      if (!actual.startsWith(predicted)) wrong.push(`${title}: not ${predicted}, but ${actual.slice(0, 200)}`);
      const isBroken = (await exported(kind).catch(() => undefined)) === undefined;
      if (isBroken) await host.reset();
      // Even refused limits can stay, keep the virtual host from being deleted, and make every new queue fail.
      // Mnesia keeps a refused topic binding, and then accepts the same slip.
      if (isBroken || /^(parameters\/limits|bindings\/topic routing_key)/.test(title)) await moveOn(number);
    }
    expect(wrong).toEqual([]);
    expect(unsure).toBeLessThan(count / 6);
  });
}
