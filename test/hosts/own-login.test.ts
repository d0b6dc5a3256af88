import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest';
import type { Lab } from '../lab/lab.ts';
import type { LabHost } from '../lab/lab-host.ts';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';
import { toolSays } from './states.ts';
import { lastHosts } from './two-hosts.ts';

/** A command that locks rabbitctl out exits like the node tool, and explains how to recover. */
withLab('trixie', 'commands that change the user of rabbitctl itself', (lab: () => Lab) => {
  let host: LabHost;
  let operator: Operator;
  const login = { env: { RABBITCTL_USERNAME: 'me', RABBITCTL_PASSWORD: 'old' } };

  beforeAll(() => {
    [, host] = lastHosts(lab());
    operator = new Operator(lab(), { hosts: [host] });
  });
  beforeEach(async () => {
    await host.ctl('delete_user', 'me');
    await toolSays(host, 'add_user', 'me', 'old');
    await toolSays(host, 'set_user_tags', 'me', 'administrator');
  });
  afterAll(async () => {
    await host?.ctl('delete_user', 'me');
    operator?.leave();
  });

  const changes: readonly [readonly string[], RegExp][] = [
    [['delete_user', 'me'], /no longer accepts.*the user name is set by environment RABBITCTL_USERNAME.*on-node/s],
    [['change_password', 'me', 'new'], /no longer accepts.*the password by environment RABBITCTL_PASSWORD/s],
    [['set_user_tags', 'me', 'monitoring'], /no longer an administrator.*set_user_tags me administrator/s],
    [['clear_permissions', 'me'], /can no longer declare queues.*set_permissions me/s],
  ];
  test.each(runsTier('all') ? changes : changes.slice(0, 1))('%j', async (argv, says) => {
    const ours = await operator.runAs(login, ...argv);
    expect(ours.stderr).toMatch(says);
    // Repeats the command with the node tool, from the same state.
    await host.ctl('add_user', 'me', 'old');
    const theirs = await host.ctl(...argv);
    expect({ code: ours.code, stdout: ours.stdout }).toEqual({ code: theirs.code, stdout: theirs.stdout });
  });

  test.runIf(runsTier('all'))('the advised command restores the tag without a login', async () => {
    const { stderr } = await operator.runAs(login, 'set_user_tags', 'me', 'monitoring');
    const [, line = ''] = /: rabbitctl (.*)$/m.exec(stderr) ?? [];
    expect(await operator.runAs(login, ...line.split(' '))).toMatchObject({ code: 0 });
    expect(await operator.runAs(login, 'list_users')).toMatchObject({ code: 0 });
  });
});
