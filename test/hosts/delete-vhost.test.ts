import { expect, onTestFinished, test } from 'vitest';
import { withLab } from '../lab/with-lab.js';
import { asAdministrator } from './as-administrator.js';
import { Operator } from './operator.js';
import { ensureCluster, toolSays } from './states.js';
import { lastHosts } from './two-hosts.js';

withLab('trixie', 'delete_vhost', (lab) => {
  test.each([15672, 1])('names the member that is down, with the API at port %i', async (port) => {
    const [one, two] = lastHosts(lab());
    await ensureCluster(one, two);
    const operator = new Operator(lab(), { hosts: [one], api: { url: `http://{host}:${port}` } });
    onTestFinished(() => operator.leave());
    for (const name of ['first', 'second']) await asAdministrator(lab(), one)('PUT', `vhosts/${name}`, {});
    expect(await operator.run('delete_vhost', 'first')).toMatchObject({
      code: 0,
      stderr: expect.not.stringContaining('Warning'),
    });
    await toolSays(two, 'stop_app');
    onTestFinished(async () => void (await toolSays(two, 'start_app')));
    expect(await operator.run('delete_vhost', 'second')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`Warning: ${two.node} is down`),
    });
  });
});
