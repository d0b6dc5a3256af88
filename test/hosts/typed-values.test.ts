import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { withLab } from '../lab/with-lab.ts';
import { runsTier } from '../runner/tiers.ts';
import { Operator } from './operator.ts';

withLab('trixie', 'values as people type them', (lab) => {
  function open(user?: string) {
    const operator = new Operator(lab(), { hosts: lab().hosts });
    const succeed = async (...argv: readonly string[]) => {
      const { code, stdout, stderr } = await operator.run(...argv);
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    };
    onTestFinished(async () => {
      if (user !== undefined) await operator.run('delete_user', user);
      operator.leave();
    });
    return { operator, succeed };
  }

  test('a duration works after a fallback to the node tool', async () => {
    const { code, stderr } = await open().operator.run('list_queues', 'pid', '-t', '2m', '--debug');
    expect([code, stderr]).toEqual([0, expect.stringContaining('--timeout 120')]);
  });

  test('a plain or missing password equals what the broker stores for it', async () => {
    const { operator, succeed } = open('=plain');
    const file = join(operator.home, 'users.json');
    const write = (password?: string) =>
      writeFileSync(file, JSON.stringify({ users: [{ name: '=plain', tags: '', password }] }));
    for (const [password, other] of [
      [undefined, 'Köln'],
      ['Köln', undefined],
    ]) {
      write(password);
      await succeed('import_definitions', file);
      expect(await operator.run('diff-definitions', file)).toMatchObject({
        code: 1,
        stdout: expect.not.stringContaining('=plain'),
      });
      expect(await succeed('import_definitions', file, '--dry-run')).not.toContain('different password');
      write(other);
      expect(await succeed('import_definitions', file, '--dry-run')).toContain('different password');
    }
    expect(await succeed('list_users', '-o', 'csv')).toContain(`"'=plain",""\r\n`);
  });

  test('publish_message refuses an endless file', async () => {
    expect(await open().operator.run('publish_message', '--file', '/dev/zero')).toMatchObject({
      code: 65,
      stderr: expect.stringContaining('/dev/zero has more than'),
    });
  });

  test.runIf(runsTier('all'))(
    'an administrator restores a backup that has the same password with another salt',
    async () => {
      const { operator, succeed } = open('restorer');
      const backup = join(operator.home, 'backup');
      await succeed('add_user', 'restorer', 'first');
      await succeed('set_user_tags', 'restorer', 'administrator');
      await succeed('backup', backup, '--yes');
      const restoreWith = async (input: string) => {
        await succeed('change_password', 'restorer', input);
        return operator.runAs(
          { input },
          'restore',
          backup,
          '--definitions',
          '--yes',
          '--username',
          'restorer',
          '--password-stdin',
        );
      };
      const refused = await restoreWith('second');
      expect([refused.code, refused.stdout + refused.stderr]).toEqual([
        69,
        expect.stringContaining('logged-in user restorer'),
      ]);
      const restored = await restoreWith('first');
      expect(restored.code, restored.stdout + restored.stderr).toBe(0);
    },
  );
});
