import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { chownSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import type { Member } from '../../src/cluster/stored-runs/member.ts';
import { writeStopRecord } from '../../src/operations/stop-cluster/stop-record.ts';
import { restoreFiles } from '../../src/runs/backup-files/configuration.ts';
import { appendScript } from '../../src/runs/backup-files/node-data-scripts.ts';
import type { NodeContext } from '../../src/runs/engine/node-turn.ts';
import { copyCookie } from '../../src/runs/membership/join-steps.ts';
import { createDataCopy } from '../../src/runs/steps/data-copy.ts';
import { describeUnless, noRoot } from '../helpers/skipping.ts';
import { BrokerHome, nobody } from './broker-home.ts';

/**
 * A user who can write to the broker's directories must gain nothing from root's actions there. These tests need root.
 */
describeUnless(noRoot, 'symlinks that the rabbitmq user planted where rabbitctl writes', () => {
  let [place, home, settings, victim] = ['', '', '', ''];
  let machine: BrokerHome;
  let member: Member;

  beforeEach(() => {
    machine = new BrokerHome();
    ({ place, home } = machine);
    [settings, victim] = [join(place, 'settings'), join(place, 'of-root/victim')];
    for (const directory of [settings, join(place, 'of-root')]) mkdirSync(directory);
    chownSync(settings, nobody, 0);
    writeFileSync(victim, 'of root', { mode: 0o600 });
    writeFileSync(join(home, '.erlang.cookie'), 'COOKIE', { mode: 0o400 });
    chownSync(join(home, '.erlang.cookie'), nobody, 0);
    member = { name: 'rabbit@mq1', node: { name: 'rabbit@mq1', host: machine.host } } as Member;
  });
  afterEach(() => machine.remove());

  const plant = (name: string, target = victim) => symlinkSync(target, join(home, name));
  const sha256 = createHash('sha256').update('COOKIE').digest('hex');
  const untouched = () => {
    expect(readdirSync(join(place, 'of-root'))).toEqual(['victim']);
    expect([readFileSync(victim, 'utf8'), statSync(victim).uid]).toEqual(['of root', 0]);
  };

  it('writes the cookie correctly and changes no other file', async () => {
    plant('.erlang.cookie.new');
    await copyCookie({ from: member, sha256 }, member);
    untouched();
    const { uid, mode } = statSync(join(home, '.erlang.cookie'));
    expect([readFileSync(join(home, '.erlang.cookie'), 'utf8'), uid, mode & 0o777]).toEqual(['COOKIE', nobody, 0o400]);
  });

  it('does not read a file of root as the cookie', async () => {
    rmSync(join(home, '.erlang.cookie'));
    plant('.erlang.cookie');
    await expect(copyCookie({ from: member, sha256 }, member)).rejects.toThrow(
      'the cookie of rabbit@mq1 cannot be read',
    );
  });

  it('the record of a stopped cluster overwrites nothing', async () => {
    plant('rabbitctl-stop.json.new');
    const record = { version: 1, run: 'r', cluster: 'c', by: 'me', begun: '', order: [], done: true } as const;
    await writeStopRecord(member, record).catch(() => {});
    untouched();
  });

  it('an uploaded archive overwrites nothing', async () => {
    plant('rabbitctl-SUM.tar.gz');
    plant('rabbitctl-restore.lock');
    const argv = ['sh', '-c', appendScript, 'rabbitctl', home, 'SUM', '0'];
    expect((await member.node.host.run(argv, { input: 'archive' })).code).not.toBe(0);
    untouched();
  });

  it('a symlink race cannot redirect the data copy', async () => {
    const plan = { options: { overrides: [] } };
    const stopwatch = { waiting: <T>(work: () => T) => work() };
    const context = {
      member,
      timeout: 60,
      plan: {},
      engine: { run: 'run', plan, stopwatch },
    } as unknown as NodeContext;
    const link = join(home, 'rabbitctl-run.unfinished');
    machine.program('rm', `/bin/rm "$@"; ln -s ${join(place, 'of-root')} ${link}`);
    await expect(createDataCopy(context)).rejects.toThrow('cannot be copied for a rollback');
    untouched();
    rmSync(join(place, 'bin/rm'));
    await createDataCopy(context);
    expect(statSync(join(home, 'rabbitctl-run/data')).uid).toBe(nobody);
  });

  it('restores settings next to existing files and does not follow symlinks', async () => {
    const archive = (file: string) => {
      mkdirSync(join(place, 'then', settings, 'conf.d'), { recursive: true });
      writeFileSync(join(place, 'then', settings, file), 'then', { mode: 0o640 });
      return execFileSync('tar', ['-C', join(place, 'then'), '-czf', '-', join(settings, file).slice(1)]);
    };
    await restoreFiles(member, archive('conf.d/10.conf'));
    expect(readFileSync(join(settings, 'conf.d/10.conf'), 'utf8')).toBe('then');
    expect(statSync(join(settings, 'conf.d/10.conf')).mode & 0o777).toBe(0o640);
    rmSync(join(settings, 'conf.d'), { recursive: true });
    symlinkSync(join(place, 'of-root'), join(settings, 'conf.d'));
    chownSync(settings, nobody, nobody);
    await expect(restoreFiles(member, archive('conf.d/10.conf'))).rejects.toMatchObject({
      hint: expect.stringContaining('nothing was written'),
    });
    untouched();
  });
});
