import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { asAdministrator } from '../as-administrator.ts';
import { Operator } from '../operator.ts';
import { ensureAlone, outputOf, toolSays } from '../states.ts';

const vhost = 'imported-policies';

withLab('forky', 'an imported policy beside a filled queue', (lab) => {
  test('is named by the dry run, and blocks a restore until the loss is allowed', async ({ onTestFinished }) => {
    const host = lab().hosts.at(-1) as LabHost;
    await ensureAlone(host);
    const http = asAdministrator(lab(), host);
    const operator = new Operator(lab(), { hosts: [host] });
    onTestFinished(async () => {
      operator.leave();
      await http('DELETE', `vhosts/${vhost}`);
    });
    await http('PUT', `vhosts/${vhost}`, {});
    await http('PUT', `policies/${vhost}/short`, { pattern: '.*', definition: { 'max-length': 2 } });
    const backup = join(operator.home, 'backup');
    outputOf('backup', await operator.run('backup', backup, '--yes'));
    await http('DELETE', `policies/${vhost}/short`);
    await http('PUT', `queues/${vhost}/invoices`, { durable: true });
    const message = { routing_key: 'invoices', payload: 'x', payload_encoding: 'string', properties: {} };
    for (let count = 0; count < 10; count++) await http('POST', `exchanges/${vhost}/amq.default/publish`, message);
    const held = async () => (await toolSays(host, '-s', 'list_queues', '-p', vhost, 'messages')).trim();
    const loss = 'max-length would delete 8 of 10 messages';

    const dryRun = await operator.run('import_definitions', join(backup, 'definitions.json'), '--dry-run');
    expect(dryRun).toMatchObject({ code: 69, stderr: expect.stringContaining(loss) });
    const { code, stdout, stderr } = await operator.run('restore', backup, '--definitions', '--yes');
    expect([code === 0, stdout + stderr, await held()]).toEqual([false, expect.stringContaining(loss), '10']);
    outputOf('restore', await operator.run('restore', backup, '--definitions', '--yes', '--allow-message-loss'));
    await expect.poll(held, { timeout: 20_000 }).toBe('2');
  });
});
