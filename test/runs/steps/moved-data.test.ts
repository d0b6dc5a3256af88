import { execFileSync } from 'node:child_process';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { machineFacts } from '../../../src/checks/survey/take-survey.ts';
import type { Member } from '../../../src/cluster/stored-runs/member.ts';
import type { NodeContext } from '../../../src/runs/engine/node-turn.ts';
import {
  createDataCopy,
  dropDataCopy,
  isDataUnchangedSince,
  prepareDataCopy,
  restoreData,
  restoreDataLines,
} from '../../../src/runs/steps/data-copy.ts';
import { describeUnless, noRoot } from '../../helpers/skipping.ts';
import { BrokerHome, nobody } from '../../operations/broker-home.ts';

const name = 'rabbit@mq1';

describeUnless(noRoot, 'a moved data directory', () => {
  let machine: BrokerHome;
  let member: Member;
  const shell = (text: string) => execFileSync('sh', ['-ec', text], { cwd: machine.place, encoding: 'utf8' });
  const survey = async (data: string) =>
    (
      await machineFacts(member, {
        db_dir: `${machine.place}/${data}`,
        config_files: [`${machine.place}/advanced.config`],
      })
    ).disk;

  beforeEach(() => {
    machine = new BrokerHome();
    const packages = { installed: async () => ({ installedAt: 1000 }) };
    member = { name, node: { host: machine.host }, packages } as unknown as Member;
    shell(`mkdir -p 'my disk/${name}'`);
  });
  afterEach(() => machine.remove());

  test.each([
    ['MNESIA_BASE', ':', 'my disk', 'my disk'],
    ['MNESIA_DIR', ':', 'my disk', 'home/mnesia'],
    ['a linked base', "rm -r home/mnesia; ln -s '../my disk' home/mnesia", 'home/mnesia', 'home/mnesia'],
    ['a linked directory', `ln -s '../../my disk/${name}' home/mnesia`, 'home/mnesia', 'home/mnesia'],
  ])('is copied and restored with its feature flags: %s', async (_layout, setUp, parent, base) => {
    const files = `'${parent}/${name}/wal' '${base}/${name}-feature_flags'`;
    shell(`${setUp}; echo old | tee ${files}; chown -R ${nobody} home 'my disk'`);
    const context = {
      member,
      plan: { name, movedData: (await survey(`${parent}/${name}`))?.moved },
      engine: {
        run: 'run',
        plan: { options: { overrides: [] } },
        stopwatch: { waiting: <T>(work: () => T) => work() },
      },
      timeout: 60,
      note: () => {},
    } as unknown as NodeContext;
    const byHand = async () => {
      for (const line of restoreDataLines('run', context.plan)) await machine.host.run(line);
    };
    for (const restore of [restoreData, byHand]) {
      await prepareDataCopy(context);
      await createDataCopy(context);
      shell(`echo new | tee ${files}`);
      await restore(context);
      expect(shell(`cat ${files}`)).toBe('old\nold\n');
    }
    await createDataCopy(context);
    await dropDataCopy(context);
    expect(shell("cd 'my disk'; echo rabbitctl*")).toBe(
      'rabbitctl-copy-run-rabbit-mq1.before rabbitctl-copy-run-rabbit-mq1.before-1\n',
    );
  });

  test.each([
    ['rabbitmq cannot write beside it', 'chown 0 .'],
    ['its Raft data is behind a link', `ln -s ../../home ${name}/quorum`],
    ['a setting moves its Raft data', "echo '[{ra, [{wal_data_dir, x}]}].' >../advanced.config"],
  ])('gets no copy if %s', async (_why, fault) => {
    shell(`cd 'my disk'; touch ${name}-feature_flags; chown -R ${nobody} .; ${fault}`);
    const disk = await survey(`my disk/${name}`);
    expect([disk?.canBeKept, disk?.moved]).toEqual([false, undefined]);
  });

  test('gets no copy in the usual layout either, if a part is elsewhere', async () => {
    shell(`mkdir quorum home/mnesia/${name}; ln -s ../../../quorum home/mnesia/${name}`);
    expect(await survey(`home/mnesia/${name}`)).toMatchObject({ canBeKept: false, hasMovedParts: true });
  });

  test('is unchanged only if it is there and has no newer file', async () => {
    shell(`ln -s '../../my disk/${name}' home/mnesia; touch -d @900 my*/*`);
    expect(await isDataUnchangedSince(member, 1000)).toBe(false);
    shell('cd my*/*; touch -d @900 wal .');
    expect(await isDataUnchangedSince(member, 1000)).toBe(true);
    shell('touch -d @1005 my*/*/wal');
    expect(await isDataUnchangedSince(member, 1000)).toBe(false);
  });
});
