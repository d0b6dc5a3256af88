import { expect, test } from 'vitest';
import { commandLinesIn } from '../../cli/example-words.ts';
import type { LabHost } from '../../lab/lab-host.ts';
import { withLab } from '../../lab/with-lab.ts';
import { healthRunner } from '../health-asked.ts';
import { Operator } from '../operator.ts';
import { ensureAlone, outputOf } from '../states.ts';

withLab('trixie', 'health is not ok for what it cannot see', (lab) => {
  test('a hidden virtual host is a warning until the advised command grants access', async ({ onTestFinished }) => {
    const hosts = lab().hosts.slice(0, 1);
    await ensureAlone(...hosts);
    const owner = new Operator(lab(), { hosts });
    const monitor = new Operator(lab(), { hosts, api: { username: 'eye' } });
    const type = async (...argv: readonly string[]) => outputOf(argv.join(' '), await owner.run(...argv));
    onTestFinished(async () => {
      await type('delete_user', 'eye');
      await type('delete_vhost', 'later');
      for (const operator of [owner, monitor]) operator.leave();
    });
    await type('add_user', 'eye', lab().password);
    await type('set_user_tags', 'eye', 'monitoring');
    await type('set_permissions_globally', 'eye', '^$', '^$', '^$');
    await type('add_vhost', 'later');
    const quiet = ['--api-only', '--skip', 'disk,memory', '--timeout', '60'];
    const access = async (...more: readonly string[]) =>
      (await healthRunner(monitor)(...quiet, ...more)).findings.filter(({ check }) => check === 'access');

    const [found] = await access();
    expect(found).toMatchObject({ level: 'warning', message: expect.stringContaining('later') });
    expect(await monitor.run('health', '--nagios', ...quiet)).toMatchObject({ code: 3 });
    expect(await access('--vhosts', '/')).toEqual([]);
    const [advised = []] = commandLinesIn(found?.advice.split('\n')[0] ?? '');
    await type(...advised.map((word) => (word === 'ADMINISTRATOR' ? lab().username : word)));
    expect(await access()).toEqual([]);
  });

  test('a node that the config file lists with another is critical while it runs alone', async ({ onTestFinished }) => {
    const hosts = lab().hosts.slice(0, 2);
    await ensureAlone(...hosts);
    const operator = new Operator(lab(), { hosts });
    onTestFinished(() => operator.leave());
    const { level, findings } = await healthRunner(operator)('-n', (hosts[1] as LabHost).node, '--api-only');
    expect([level, findings[0]?.check]).toEqual(['critical', 'members']);
  });
});
