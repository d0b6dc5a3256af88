import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Lab } from '../../lab/lab.ts';
import { runsTier } from '../../runner/tiers.ts';
import { Operator } from '../operator.ts';
import { bodies, numbers, Scene } from './scene.ts';

/** Describes the sweeps in which an operator takes a backup during a migration. The plugins must be enabled. */
export function describeBackups(lab: () => Lab): void {
  describe.runIf(runsTier('all'))('backups', () => {
    let scene: Scene;
    let operator: Operator;
    beforeEach(async () => {
      scene = await new Scene(lab()).open();
      operator = new Operator(lab(), { hosts: lab().hosts });
      await scene.fill('orders', 20);
    });
    afterEach(async () => {
      operator.leave();
      await scene.close();
    });

    const directory = () => join(operator.home, 'backup');
    const ends = async (code: number, ...argv: readonly string[]) => {
      const { stdout, stderr, ...ran } = await operator.run('-n', scene.host.node, ...argv);
      expect(ran.code, stdout + stderr).toBe(code);
      return stdout + stderr;
    };

    test('are refused while a run keeps clients out, with or without its lock', async () => {
      const afterWrite = (write: string) => write.includes('"state":"replace"');
      expect((await scene.migrate(['run', '-p', scene.vhost], { afterWrite })).code).toBe(137);
      await ends(75, 'backup', directory());
      await scene.ask('DELETE', 'global-parameters/rabbitctl_lock');
      for (const options of [[], ['--cold', '--yes']])
        expect(await ends(69, 'backup', directory(), ...options)).toMatch(
          /a migration keeps clients out.*migrate-queues status/s,
        );
      expect(existsSync(directory())).toBe(false);
      expect(await ends(0, 'migrate-queues', 'status')).toMatch(/To abort.*migrate-queues abort/);
      expect((await scene.migrate(['abort', '-p', scene.vhost])).code).toBe(76);
      await ends(0, 'backup', directory());
    });

    test('do not revive a migration that has finished since', async () => {
      expect((await scene.migrate(['run', '-p', scene.vhost, '--into', scene.into])).code).toBe(0);
      const definitions = async () => JSON.stringify(await scene.ask('GET', 'definitions'));
      expect(await definitions()).toMatch(/rabbitctl_migration/);
      await ends(0, 'backup', directory());
      expect((await scene.migrate(['finish', '-p', scene.vhost])).code).toBe(0);
      await ends(0, 'restore', directory(), '--definitions', '--yes');
      expect(await definitions()).not.toMatch(/rabbitctl[-_]migrat/);
      expect(bodies(await scene.drain('orders', scene.into))).toEqual(numbers(20));
    });
  });
}
