import { setImmediate as tick } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { changeMatches } from '../../src/changes/change-matches.ts';
import { DataError } from '../../src/errors.ts';

it('counts the changes that were under way at an error, and starts no more', async () => {
  const matches = [...'abcdefghijkl'].map((shown) => ({
    name: shown,
    shown,
    row: [shown],
    change: async () => {
      await tick();
      if ('ac'.includes(shown)) throw new DataError('refused');
    },
  }));
  const context = { flags: { 'dry-run': false }, note: () => {}, confirm: async () => true };
  await expect(
    changeMatches(context, { verb: 'Delete', kind: ['queue', 'queues'], columns: ['name'] }, matches),
  ).rejects.toMatchObject({
    message: 'a could not be deleted: refused',
    hint: '6 of 12 were deleted before the error. These failed too: c.',
    details: { deleted: [...'bdefgh'] },
  });
});
