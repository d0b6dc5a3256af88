import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { campaign } from './campaign.ts';

vi.mock('node:fs/promises', () => import('./files-at-once.ts'));
// Verifying an archive takes real time, during which simulated time would run on. test/operations/backup tests the real
// check.
vi.mock('../../../src/runs/backup-files/verify.ts', async (original) => ({
  ...(await original<typeof import('../../../src/runs/backup-files/verify.ts')>()),
  readData: async () => true,
}));
vi.mock('../../../src/runs/reach/open-members.ts', async () => ({
  openMembers: (await import('./simulated-cluster.ts')).openSimulatedMembers,
}));
vi.mock('../../../src/cluster/stored-runs/lock-record.ts', async (original) => ({
  ...(await original<typeof import('../../../src/cluster/stored-runs/lock-record.ts')>()),
  thisOwner: (await import('./owner.ts')).thisSimulatedOwner,
}));

// The schedules are fixed, so a failure points to a code change. RABBITCTL_SEED=… sets the first seed (`new`: any).
// RABBITCTL_SCHEDULES=3 runs three times as many schedules, and `npm run test:simulation` eight times as many:
// RABBITCTL_SEED=… npx vitest run --project unit-alone test/operations/simulation
const asked = process.env.RABBITCTL_SEED ?? '611234974';
const first = asked === 'new' ? Date.now() % 1_000_000_000 : Number(asked);
const times = Number(process.env.RABBITCTL_SCHEDULES ?? 1);

describe('with random faults at random times', () => {
  let directory = '';
  beforeAll(() => {
    // The journal syncs every line to disk, which is free on an in-memory file system.
    directory = mkdtempSync(join(existsSync('/dev/shm') ? '/dev/shm' : tmpdir(), 'rabbitctl-simulation-'));
  });
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  it.each([
    [3, 200],
    [7, 10],
    [50, 1],
  ])(
    'two of %i nodes are never out of service at once, and the run finishes',
    { timeout: 900_000 },
    async (size, count) => {
      console.log(`${count * times} schedules of ${size} nodes: RABBITCTL_SEED=${first}`);
      const rememberedDepth = Error.stackTraceLimit;
      // Most errors here are simulated on purpose.
      Error.stackTraceLimit = 1;
      for (let seed = first; seed < first + count * times; seed += 1) {
        const own = join(directory, `${size}-${seed}`);
        mkdirSync(own);
        const { violations, story } = await campaign(seed, size, own);
        if (violations.length > 0) console.log(story.slice(-300).join('\n'));
        expect(violations, `RABBITCTL_SEED=${seed}, ${size} nodes`).toEqual([]);
      }
      Error.stackTraceLimit = rememberedDepth;
    },
  );
});
