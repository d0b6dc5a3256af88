import { beforeAll, expect, test } from 'vitest';
import { withOwnLab } from '../../lab/with-own-lab.ts';
import { buildCluster, clusters } from './clusters.ts';
import { MoveCase } from './move-vhost-case.ts';
import { results } from './run-case.ts';

const rows = [
  'source move/midway kill asked 4.3',
  'target move/midway kill asked 4.3',
  'source move/midway kill leader 4.3',
  'source move/midway kill asked 4.3 abort',
  'source move/midway kill leader 4.3 abort',
  'target move/midway kill leader 4.3 abort',
  'source move/midway partition asked 4.3',
  'target move/midway partition asked 4.3',
  'source lock-out kill asked 4.3',
  'target let-in kill asked 4.3',
  'source last-messages kill leader 4.3 restart',
  'target move-back/midway kill leader 4.3 abort',
  'target move/midway restart leader 4.3',
  'target move/midway partition leader autoheal abort',
  'target hook-switch restart leader autoheal abort',
  'target move/midway partition leader autoheal',
  'source move/midway partition leader autoheal',
  'source hook-switch partition third autoheal undone',
].map((row) => `move-vhost-${row}`);

const selected = rows.filter((name) => new RegExp(process.env.RABBITCTL_FAULT_ROWS ?? '').test(name));
if (selected.length === 0) test.skip('RABBITCTL_FAULT_ROWS selects no row of move-vhost');
else
  withOwnLab({ suite: 'forky', prefix: 'jo', hosts: 1 }, 'move-vhost to or from one node', (one) => {
    for (const kind of ['4.3', 'autoheal'] as const) {
      const names = selected.filter((name) => name.split(' ')[4] === kind);
      if (names.length === 0) continue;
      withOwnLab({ ...clusters[kind], hosts: 3 }, 'a node of the other cluster fails', (three) => {
        let layBack: () => Promise<void>;
        let isSpoilt = false;
        beforeAll(async () => {
          [layBack] = await Promise.all([buildCluster(three(), kind), one().reset()]);
        });
        for (const name of names)
          test(name, async () => {
            if (isSpoilt) await Promise.all([layBack(), one().reset()]);
            isSpoilt = true;
            expect(await new MoveCase(three(), one(), name).run(), `the transcript is in ${results}`).toEqual([]);
            isSpoilt = false;
          });
      });
    }
  });
